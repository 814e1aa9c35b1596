/** What counts as an import, a definition or a test in each language. Whatever is not listed is a statement. */
import {
  type Declaration,
  definition,
  importOf,
  type Language,
  namedStatement,
  type Scope,
} from "./code.ts";
import { STATEMENT_CLAIM } from "./outline.ts";

export const SLASH_COMMENTS: RegExp = /\/\/[^\r\n]*|\/\*[^]*?(?:\*\/|$)/;
export const QUOTED: string = /"(?:[^"\\\n]|\\[^])*"|'(?:[^'\\\n]|\\[^])*'/.source;
const BRACE_CONTINUATION = {
  start: /^\s*([.?:|&{}()[\]>=,]|(else|catch|finally|where|extends|implements)\b)/,
  end: /(=>|[=.?:|&+*/-])$/,
};

/** The offsets of what stands between the first opening brace and the last closing one. */
function betweenBraces(code: string): [number, number] | undefined {
  const [open, close] = [code.indexOf("{"), code.lastIndexOf("}")];
  return open < 0 ? undefined : [open + 1, close];
}

/** A template literal, with templates nested in it to the given depth. */
function template(depth: number): string {
  const inner = depth === 0 ? "" : `|${template(depth - 1)}`;
  const code = `(?:[^{}\`]|\\{(?:[^{}\`]${inner})*\\}${inner})*`;
  return `\`(?:[^\`\\\\$]|\\\\[^]|\\$(?!\\{)|\\$\\{${code}\\})*\``;
}

const REGEX_LITERAL =
  /(?<=(?:[(,=:[!&|?;]|=>|\breturn)\s{0,40})\/(?:[^/\\[\n]|\\.|\[(?:[^\]\\\n]|\\.)*\])+\//.source;
const SCRIPT_DEFINITION =
  /^\s*(?:(?:export|default|declare|abstract|async)\s+)*(function|class|interface|type)[\s*]+([\w$]+)/;
const ARROW_FUNCTION = /^\s*(?:async\s*)?(?:<[^=]*>)?(?:\([^()]*\)(?::[^=\n]*)?|[\w$]+)\s*=>/;
const SCRIPT_TEST =
  /^\s*(?:Deno\.)?(describe|suite|test\.describe|test|it)(?:\.\w+)?\(\s*(["'`])(.*?)(?<!\\)\2/;
const SCRIPT_METHOD =
  /^\s*(?:(?:public|private|protected|override|async)\s+)*((?:static\s+)?(?:async\s+)?(?:[gs]et\s+)?)\*?(#?[\w$]+)\s*[(<]/;

function scriptDeclaration(text: string, code: string, scope: Scope): Declaration | null {
  if (scope === "class") {
    const method = SCRIPT_METHOD.exec(code);
    return method && definition(method[1]!.replace(/async\s+/, "") + method[2]);
  }
  if (scope === "interface") {
    const name = /^\s*(?:readonly\s+)?([\w$]+)\??\s*[:(<]/.exec(code)?.[1];
    return name === undefined ? null : definition(name);
  }
  const imported = /^((?:import|export)(?:\s+type\b)?)\s*([^"();=]*?)\bfrom\s*("+)\s*;?\s*$/d.exec(
    code,
  );
  if (imported) {
    const source = text.slice(...imported.indices![3]!).slice(1, -1);
    // Style sheets apply in their order, and `export *` hides which names it takes.
    if (/\.(s?css|less)$/.test(source) || imported[2]!.trim() === "*") return null;
    const names = imported[2]!.replace(/[{}]/g, ",");
    return { ...importOf(`${source} ${imported[1]}`, names), list: betweenBraces(code) };
  }
  const test = SCRIPT_TEST.exec(text);
  if (test) {
    const isGroup = test[1] !== "test" && test[1] !== "it";
    const key = `${isGroup ? "group" : "test"} ${test[3]}`;
    return { kind: "definition", key, claims: [key], body: isGroup ? "tests" : undefined };
  }
  const [, keyword, name] = SCRIPT_DEFINITION.exec(code) ?? [];
  if (name !== undefined) {
    const body = keyword === "class" || keyword === "interface" ? keyword : undefined;
    const isPlain = keyword !== "class" && !/^\s*export\s+default\b/.test(code);
    return { ...isPlain ? definition(name) : namedStatement(name), body };
  }
  const assigned = /^\s*(?:export\s+)?const\s+([\w$]+)[^=\n]*=([^]*)/.exec(code);
  if (assigned === null) return null;
  return ARROW_FUNCTION.test(assigned[2]!.slice(0, 2000))
    ? definition(assigned[1]!)
    : namedStatement(assigned[1]!);
}

export const JAVASCRIPT: Language = {
  comments: SLASH_COMMENTS,
  literals: new RegExp(`${QUOTED}|${template(2)}|${REGEX_LITERAL}`),
  continuation: BRACE_CONTINUATION,
  declarationOf: scriptDeclaration,
};

function pythonDeclaration(_text: string, code: string, scope: Scope): Declaration | null {
  const name = /^\s*(?:async\s+)?def\s+(\w+)/.exec(code)?.[1];
  if (name !== undefined) return definition(name);
  const declared = /^\s*class\s+(\w+)/.exec(code)?.[1];
  if (declared !== undefined) {
    const isTest = /^Test[A-Z_]|Tests?$/.test(declared);
    return { ...isTest ? definition(declared) : namedStatement(declared), body: "class" };
  }
  if (scope !== "file" || /;|__future__/.test(code)) return null;
  const from = /^from\s+([\w.]+)\s+import\b(?:\s*\(([^)]*)\)|([\w ,]*\w))\s*$/d.exec(code);
  if (from) {
    const group = from[2] === undefined ? 3 : 2;
    return { ...importOf(`${from[1]} from`, from[group]!), list: from.indices![group] };
  }
  const modules = /^import\s+([\w., ]*\w)\s*$/.exec(code)?.[1];
  if (modules !== undefined) return importOf(modules, modules);
  const assigned = /^(\w+)\s*[:=]/.exec(code);
  return assigned && namedStatement(assigned[1]!);
}

export const PYTHON: Language = {
  comments: /#[^\r\n]*/,
  literals: new RegExp(`"""(?:[^\\\\]|\\\\[^])*?"""|'''(?:[^\\\\]|\\\\[^])*?'''|${QUOTED}`),
  continuation: { start: /^\s*(else|elif|except|finally)\b/, end: /\\$/ },
  isIndented: true,
  declarationOf: pythonDeclaration,
};

function goDeclaration(text: string, code: string, scope: Scope): Declaration | null {
  if (/^import\s*\(/.test(code)) {
    return { kind: "member", key: "import", claims: [], body: "imports" };
  }
  if (scope === "imports" || code.startsWith("import ")) {
    const [, alias, path] = /^\s*(?:import\s+)?(\w+)?\s*"([^"]+)"/.exec(text) ?? [];
    return path === undefined || alias === "_" ? null : importOf(path, alias ?? path);
  }
  const [, receiver, name] = /^func\s*(?:\([^)]*?(\w+)(?:\[[^\]]*\])?\)\s*)?(\w+)/.exec(code) ??
    /^type\s+()(\w+)/.exec(code) ?? [];
  // The `init` functions of a file run in their order.
  if (name === undefined || name === "init") return null;
  return definition(receiver ? `${receiver}.${name}` : name);
}

export const GO: Language = {
  comments: SLASH_COMMENTS,
  literals: new RegExp(`${QUOTED}|\`[^\`]*\``),
  continuation: { start: /^\s*[})]/, end: /[=|&+,]$/ },
  declarationOf: goDeclaration,
};

/** The names that a `var` or `const` begins with: its first, or the first of each line of its group. */
const GO_VALUE_NAMES = /^(?:(?:var|const)\s+|\t)(\w+)/gm;

/** A value may depend on its place or take the next free number, so it claims what a statement does. */
function goValue(text: string, code: string, scope: Scope): Declaration | null {
  if (scope !== "file" || !/^(?:var|const)\b/.test(code)) return null;
  const declared = /^\w+\s*\(/.test(code) ? code : code.split("\n", 1)[0]!;
  const names = [...declared.matchAll(GO_VALUE_NAMES)].map(([, name]) => `name ${name}`);
  return { kind: "definition", key: text, claims: [STATEMENT_CLAIM, ...names] };
}

/** A function's place never matters in Go, so one side may also add a `var` or `const`. */
export const GO_WITH_VALUES: Language = {
  ...GO,
  splitsAtEdits: true,
  declarationOf: (text, code, scope) =>
    goValue(text, code, scope) ?? goDeclaration(text, code, scope),
};

const RUST_ITEM =
  /^\s*(?:pub(?:\([^)]*\))?\s+)?(?:(?:async|unsafe|const)\s+)*(fn|struct|enum|trait|type|mod|const|use|impl)\b\s*([^]*)/;

function rustDeclaration(_text: string, code: string): Declaration | null {
  const [, keyword, rest = ""] = RUST_ITEM.exec(code) ?? [];
  if (keyword === "use") {
    if (rest.includes("*")) return null;
    const list = betweenBraces(code);
    const path = rest.slice(0, rest.search(/[{;]/));
    return { ...importOf(path, list ? code.slice(...list) : path), list };
  }
  if (keyword === "impl") {
    return { ...namedStatement(`impl ${rest.slice(0, rest.indexOf("{")).trim()}`), body: "class" };
  }
  const name = /^\w+/.exec(rest)?.[0];
  if (name === undefined) return null;
  if (keyword === "const") return namedStatement(name);
  if (keyword !== "mod") return definition(name);
  return rest.includes("{") ? { ...namedStatement(name), body: "file" } : importOf(name, name);
}

export const RUST: Language = {
  comments: SLASH_COMMENTS,
  literals: /\bb?r(?<hashes>#*)"[^]*?"\k<hashes>|"(?:[^"\\]|\\[^])*"|'(?:[^'\\\n]|\\.[^'\n]{0,9})'/,
  continuation: BRACE_CONTINUATION,
  declarationOf: rustDeclaration,
};
