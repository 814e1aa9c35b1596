/** The patterns of the declarations that are merged by name, for each language. C and C++ are left out, because macros hide their structure. */
import { outlineCode } from "./code.ts";
import { isAnnotation, languageOf, type Patterns, type Row } from "./declarations.ts";
import { GO_WITH_VALUES, JAVASCRIPT, PYTHON, QUOTED, RUST, SLASH_COMMENTS } from "./languages.ts";
import type { Block, Outliner } from "./outline.ts";

const join = (...parts: RegExp[]): RegExp => new RegExp(parts.map(({ source }) => source).join(""));
const either = (...parts: RegExp[]): RegExp =>
  new RegExp(`(?:${parts.map(({ source }) => source).join("|")})`);

/** `a`, `#a?: () => T` */
const TYPED_NAME = /(#?[\w$]+)[?!]? ?(?::(?:=>|[^=;])*)?/;
/** `<T>(): T => body` and `a => body`, but not with `, B = 4` or another statement after it */
const ARROW = /(?:(?:<.*?> ?)?\(\) ?(?::.*?)?|[\w$]+ ?)=>(?![^,]*,.*=(?!>))[^;]*/;
/** `function a(): T {}`, but not `function () {}()` */
const FUNCTION = /function\b[^(]*\(\) ?(?::[^=;]*)?\{\}/;
const EQUALS_FUNCTION = join(/= ?(?:async ?)?/, either(ARROW, FUNCTION), /;?$/);
/** `exports.a`, with or without `module.`, and `A.prototype.a = A.prototype.b`. A comma would begin another expression. */
const ASSIGNED_NAME =
  /^(?!.*,)(?:module\.(?=exports\.))?((?:[\w$]+\.prototype\.[\w$]+ ?= ?)*(?:exports|[\w$]+\.prototype)\.[\w$]+) ?/;
const scriptBindings = (start: RegExp): Patterns => ({
  function: join(start, TYPED_NAME, EQUALS_FUNCTION),
  value: join(start, TYPED_NAME, /=(?!>)[^;]*;?$/),
  field: join(start, TYPED_NAME, /;?$/),
});

const SCRIPT: Row = {
  ...JAVASCRIPT,
  importCall:
    /^const (\{[\w$\s,:]*\}|[\w$]+) = require\(["']([^"']*)(?<!css|less)["']\)[\w.]*;?\s*$/, // const { a } = require("a")
  anywhere: {
    enum: /^(?:(?:export|declare|const) )*enum ([\w$]+) ?\{\};?$/,
    namespace: /^(?:export )?(?:declare )?namespace ([\w$.]+) ?\{\}$/,
    class: /^(?:(?:export|declare|abstract) )*class ([\w$]+)[^;]*\{\};?$/,
    interface: /^(?:export )?type ([\w$]+)[^{|]*= (?:[^{|]*& )?\{\};?$/, // type A<T> = B & {}
    ...scriptBindings(/^(?:export )?(?:const|let|var) /),
    assignment: join(ASSIGNED_NAME, EQUALS_FUNCTION),
    // `it()`, `test.skip.each()()`, but no hook such as `test.beforeEach()`
    test:
      /^(?:describe|context|suite|test|it)(?:\.(?:describe|only|skip|todo|each|for|concurrent|serial|fails|failing|skipIf|runIf)(?:<[^.]*>)?(?:\(\)|")?)* ?\(\);?$/,
  },
  inClass: scriptBindings(/^(?:(?:declare|public|private|protected|static|readonly|override) )*/),
  plainDecorator: /(?!)/,
};

/** `"""text"""`, `"text"`, `'c'`, and a name in backticks */
const STRINGS = either(/"""[^]*?(?:"{3,}|$)/, new RegExp(QUOTED), /`[^`\n]*`/);
/** `public sealed `, `private(set) ` */
const MODIFIERS = /^(?:[\w-]+(?:\(\))? )*/;
/** `public class A : B {}`, but not Swift's `class func a()` */
const type = (words: RegExp): RegExp => join(MODIFIERS, either(words), / (?!func |var )([\w.]+)/);
const BRACES = {
  comments: SLASH_COMMENTS,
  literals: STRINGS,
  continuation: {
    start: /^\s*(?:[.?:|&{}()\]>=,]|->|(?:else|catch|finally|where|extends|implements|throws)\b)/,
    end: /(?:=>|[=|&+,])$/,
    isDecorator: isAnnotation,
    directive: /^\s*#(?:if|else|elif|elseif|endif|region|endregion|pragma|nullable)\b/,
  },
};
/** A static property that computes its result is a constant in all but name. */
const NOT_STATIC = /^(?!.*\bstatic )/;
/** `private Map<A, B>[] a`, but not `int a, b` */
const TYPE_FIRST = /^[\w.?[\] ]+(?:<[^=]*>[\w.?[\] ]*)? (\w+) ?/;
const TYPED_MEMBERS: Patterns = {
  function: /^[^=;{]*?(\w+) ?(?:<[^=(]*>)?\(\)(?! ?\w+ ?[(<{=;])[^=;{]*(?:\{\}|;|=>[^;]*;)$/, // A a() throws B {}
  property: join(NOT_STATIC, TYPE_FIRST, /=>[^;]*;$/), // A a => b;
  value: join(TYPE_FIRST, /(?:\{\} ?)?=[^;]*;$/), // A a { get; } = b;
  field: join(TYPE_FIRST, /(?:;|\{\})$/), // A a { get; }
};
/** `private val a: A?`, `var A.b` */
const NAME_FIRST = join(MODIFIERS, /(?:val|var|let) ([\w.]+)(?::[^=;{]*?)? ?/);
const VARIABLES: Patterns = {
  alias: type(/typealias/),
  property: join(NOT_STATIC, NAME_FIRST, /(?<!\bby .*)(?:\{\}|\bget\(\)[^;]*)$/), // var a: A {}, val a get() = b
  value: join(NAME_FIRST, /(?:[={]|\bby )[^;]*$/), // val a = b, val a by b
  field: join(NAME_FIRST, /$/),
};

/** The lines below `<<~TEXT`, up to `TEXT` */
const HEREDOC =
  /\n(?<=<<(?:[-~]|(?=["'A-Z]))["']?(?<tag>\w+)\b[^\n]*\n)[^]*?(?:(?<=\n)[ \t]*\k<tag>(?=\r?\n)|$)/;
/** `"a #{b["c"]}"`, `'a'`, a command in backticks, and variables such as `$'` */
const RUBY_STRING = /\$["'`]|"(?:#\{[^{}\n]*\}|[^"\\]|\\[^])*(?:"|$)|'(?:[^'\\]|\\[^])*'|`[^`\n]*`/;
/** `/a/` where no division can stand, and `%r{a}`, `%w[a]` or `%(a)` */
const RUBY_PATTERN =
  /\/(?<=(?:[(,=~[|&\n]|\b(?:when|if|unless|and)|match) *\/)(?:[^/\\\n]|\\.)+\/|%[rqQw]?(?:\{[^{}\n]*\}|\([^()\n]*\)|\[[^[\]\n]*\])/;

// deno-fmt-ignore
const RUBY: Row = {
  comments: /#[^\r\n]*|\n=begin\b[^]*?(?:\n=end\b|$)|\n__END__\b[^]*/,
  literals: either(HEREDOC, RUBY_STRING, RUBY_PATTERN),
  continuation: { start: /^\s*(?:[.})\]]|&\.|(?:end|else|elsif|when|rescue|ensure)\b)/, end: /(?:[\\,.=]|&&|\|\|)$/ },
  body: { opener: /\S/, closer: /^\s*end\s*$/ },
  anywhere: {
    import: /^require(?:_relative)? "$/,
    class: /^(?:class|module) (?:<< )?([\w:]+).*\bend$/,
    function: /^(?:private |protected )?def ([^\s(;]+)(?:.*[ ;]end$|(?:\(\))? = )/, // def a() end, def a() = b
    test: /^(?:RSpec\.)?(?:it|test|specify|scenario|describe|context)( .*|\(\)) do end$/,
    value: /^([A-Z]\w*) = [^;]*$/, field: /^attr_(?:reader|writer|accessor) :(\w+)(?:, :\w+)*$/, inert: /^(?:private|protected|public|module_function)$/,
  },
};

/** The methods that `def` and `attr_*` define in this code. `A.a` is spelled `self.a`. */
function rubyMethods(code: string): string[] {
  const defined = [...code.matchAll(/\bdef ([^\s(;]+)/g)].map(([, name]) =>
    name!.replace(/^\w+\./, "self.")
  );
  const attributes = [...code.matchAll(/\battr_(reader|writer|accessor)\b((?:[\s(,]*:\w+)+)/g)]
    .flatMap(([, access, symbols]) =>
      symbols!.match(/\w+/g)!.flatMap((name) => [
        ...access === "writer" ? [] : [name],
        ...access === "reader" ? [] : [`${name}=`],
      ])
    );
  return [...defined, ...attributes];
}

/** Ruby silently keeps the later of two methods with one name, however each is defined. */
function outlineRuby(text: string): Block | null {
  const hasModuleFunctions = /^[ \t]*module_function\b/m.test(text);
  function otherClaims(code: string): string[] {
    if (/^class\s*<</.test(code)) return rubyMethods(code).map((name) => `name self.${name}`);
    if (!/^(?:(?:private |protected )?def |attr_)/.test(code)) return [];
    const prefixes = hasModuleFunctions ? ["", "self."] : [""];
    return rubyMethods(code).flatMap((name) => prefixes.map((prefix) => `name ${prefix}${name}`));
  }
  return outlineCode(text, languageOf({ ...RUBY, otherClaims }));
}

/** A Kotlin class has at most one, whatever its name. */
const COMPANION = join(MODIFIERS, /companion object\b/);
/** PHP ignores the case of these names, but not that of constants and properties. */
const CASELESS = join(MODIFIERS, /(?:function|class|interface|trait|enum|use(?! const)) /);

// deno-fmt-ignore
const ROWS: readonly (readonly [name: RegExp, row: Row])[] = [
  [/\.[cm]?[jt]sx?$/, SCRIPT],
  [/\.go$/, { ...GO_WITH_VALUES, anywhere: {} }],
  [/\.pyi?$/, { ...PYTHON,
    anywhere: {
      class: /^class (\w+)/,
      inert: /^(?:[ru]?"|pass|\.\.\.)$/, // A docstring
      value: /^(?!(?:try|else):)(\w+) ?(?::[^=;]+)?=[^=;][^;]*$/, // a: T = b
      field: /^(?!(?:try|else):)(\w+): [^=;\\]+$/,
    },
    // `@functools.cache`, `@size.setter`, `@patch("mail.send")`, but not `@patch("/users")` or `@app.cache`
    plainDecorator: /^(?:(?:abc|contextlib|dataclasses|functools|pytest|typing|unittest)\.)?(?:staticmethod|classmethod|(?:cached_)?property|\w+\.setter|abstractmethod|dataclass|overload|override|final|(?:async)?contextmanager|(?:lru_)?cache|mark|skip(?:If|Unless)?|mock\.patch|patch(?=\.|\(\s*["']\w+\.)|parameterized|fixture(?![^]*\b(?:autouse|name)\b))\b/,
  }],
  [/\.rs$/, { ...RUST,
    anywhere: {
      extension: /^(?:unsafe )?(impl\b[^;]*?) ?\{\}$/,
      namespace: join(MODIFIERS, /mod (\w+) \{\}$/), interface: type(/trait/),
      value: join(MODIFIERS, /(?:const|static(?: mut)?) (\w+):[^;]*;$/),
    },
    // `#[inline]`, `#[tokio::test]`, `#[cfg_attr(docsrs, doc(…))]`
    plainDecorator: /^(?:cfg_attr\(\w+,\s*)?(?:(?:\w+::)*test|rstest|test_case|case|should_panic|ignore|cfg|derive|serde|repr|non_exhaustive|doc|deprecated|allow|expect|inline|cold|must_use|track_caller|async_trait)\b/,
  }],
  [/\.java$/, { ...BRACES, inClass: TYPED_MEMBERS, anywhere: {
    import: /^import (?:static )?[\w.]+\.(?:(\w+)|\*);$/,
    enum: type(/enum/), class: type(/class|@?interface|record/),
  } }],
  [/\.cs$/, { ...BRACES, inClass: TYPED_MEMBERS, literals: either(/@\$?"(?:[^"]|"")*"/, STRINGS), anywhere: { // @"C:\"
    import: /^(?:global )?using (?:static |(\w+) = )?[\w.]+;$/, // using A = B.C;
    namespace: /^namespace ([\w.]+) \{\}$/, enum: type(/enum/), struct: type(/struct/), class: type(/class|interface|record/),
  } }],
  [/\.kt$/, { ...BRACES, anywhere: {
    import: /^import (?:[\w."]+\.)?(?:\w+ as )?(?:(\w+|")|\*);?$/, // import a.B as C
    enum: type(/enum class/), class: either(type(/class|interface|object/), join(MODIFIERS, /companion object \{\}$/)),
    function: join(MODIFIERS, /(?:fun (?:[^(=]*[ .])?|(?=constructor\b))(\w+|")\(\)[^;]*$/), // fun <T> List<T>.a() = b
    ...VARIABLES,
  }, otherClaims: (code) => COMPANION.test(code) ? ["name Companion"] : [] }],
  [/\.swift$/, { ...BRACES, literals: either(/(?<hashes>#{1,9})"[^]*?(?:"\k<hashes>|$)/, STRINGS), anywhere: { // #"C:\"#
    import: /^(?:\w+ )?import (?:\w+ )?[\w.]+$/, // public import struct A.B
    enum: type(/enum/), struct: type(/struct/), class: type(/class|actor|protocol/), extension: join(MODIFIERS, /(extension .*?) ?\{\}$/),
    function: join(MODIFIERS, /(?:func |(?=init\b|subscript\b))([^\s(<?]+)\?? ?(?:<.*>)?\(\)[^;{]*(?:\{\})?$/), // func a<T>() -> T {}
    ...VARIABLES,
  } }],
  [/\.php$/, { ...BRACES,
    comments: either(SLASH_COMMENTS, /#(?!\[)[^\r\n]*/),
    literals: /<<<\s*["']?(?<tag>\w+)[^]*?(?:\n\s*\k<tag>\b|$)|"(?:[^"\\]|\\[^])*"|'(?:[^'\\]|\\[^])*'/, // A heredoc or a string
    registering: /Route\(/, // Symfony tries routes in the order of their methods.
    otherClaims: (code, claims) => CASELESS.test(code) ? claims.filter((one) => one.startsWith("name ")).map((one) => `caseless ${one.toLowerCase()}`) : [],
    anywhere: {
      import: /^use (?:function |const )?(?:[\w\\]*\\)?(?:\w+ as )?(\w+);$/, // use A\B as C;
      enum: type(/enum/), class: type(/class|interface|trait/),
      function: join(MODIFIERS, /function &?(\w+) ?\(\)[^;{]*(?:\{\}|;)$/),
    },
    inClass: { value: /^[\w ?|\\]+ \$?(\w+) ?=[^;]*;$/, field: /^[\w ?|\\]+ \$(\w+);$/ }, // const A = 1; private ?A $a;
  }],
];

/** Only the last script of a component is opened. The lines around it are merged as lines. */
function outlineVue(text: string): Block | null {
  const start = text.indexOf("\n", `\n${text}`.lastIndexOf("\n<script")) + 1;
  const [head, end] = [text.slice(0, start), text.indexOf("\n</script>", start - 1) + 1];
  if (end === 0 || !/(?:^|\n)<script\b.*>\r?\n$/.test(head)) return null;
  const block = outlineCode(text.slice(start, end), languageOf(SCRIPT));
  return block && { ...block, head, tail: block.tail + text.slice(end) };
}

export function declarationOutliner(path: string): Outliner | null {
  const row = ROWS.find(([name]) => name.test(path))?.[1];
  if (row !== undefined) return (text) => outlineCode(text, languageOf(row));
  if (path.endsWith(".rb")) return outlineRuby;
  return path.endsWith(".vue") ? outlineVue : null;
}
