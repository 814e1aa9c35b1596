/**
 * Finds well-known token formats with the rules of secretlint's recommended preset.
 *
 * The rules are called directly. secretlint's own runner is asynchronous, and its profiler keeps entries for every
 * text until the process ends, which a lander that redacts logs for days cannot afford.
 */
import { posix } from "node:path";
import { isPlaceholder } from "./placeholders.ts";
import loadRules from "./secretlint.cjs";
import { findAssignedSecrets, type Match } from "./settings-files.ts";
import { isSettingsFile, PRIVATE_KEY } from "./suspect-paths.ts";
import { isPlainWord } from "./variables.ts";

/** The parts of secretlint's rule interface that the preset's scanners use. */
interface Rule {
  readonly meta: { readonly id: string; readonly type: string };
  create(context: RuleContext, options: object): { file(source: Source): void };
}
interface RuleContext {
  createTranslator(): (id: string, fields?: Record<string, unknown>) => Message;
  report(report: Report): void;
}
interface Source {
  readonly content: string;
  readonly filePath: string;
  readonly ext: string;
}
interface Message {
  readonly id: string;
  readonly fields: Record<string, unknown>;
}
interface Report {
  readonly message: Message;
  readonly range: readonly [number, number];
}

const RULE_PREFIX = "@secretlint/secretlint-rule-";
/** This rule reads files from disk. The rule for private keys finds a service account's key too. */
const UNUSED_RULE = `${RULE_PREFIX}gcp`;
/** An account's number is not a credential. */
const UNUSED_MESSAGE = "AWSAccountID";
const URL_RULES = ["basicauth", "database-connection-string"];
const URL_PARTS = /:\/\/[^:]*:([^@]*)@([^/:?\s]*)/;
const LOCAL_HOST = /^(?:localhost|127\.[\d.]+|0\.0\.0\.0)$/;
/** Formats that the preset lacks. Stripe's test keys and publishable keys move no money. */
const MORE_FORMATS = {
  stripe: /\b(?:[sr]k_live_[A-Za-z0-9]{24,}|whsec_[A-Za-z0-9]{32,})/g,
  google: /\b(?:AIza[\w-]{35}|GOCSPX-[\w-]{28})(?![\w-])/g,
};

let scan: ((source: Source) => Match[]) | undefined;

/**
 * The tokens in `text`, in no particular order. Matches may overlap.
 * @param fileName enables the rules for files such as `.npmrc`
 */
export function findTokens(text: string, fileName = ""): Match[] {
  scan ??= createScanner();
  const more = Object.entries(MORE_FORMATS).flatMap(([service, format]) =>
    [...text.matchAll(format)].map((match) => ({
      kind: `a credential for ${service}`,
      start: match.index,
      value: match[0],
    }))
  );
  return [...scan({ content: text, filePath: fileName, ext: "" }), ...more];
}

/** Loads the rules and compiles their patterns, which is most of the cost of the first search. */
export function prepareTokenSearch(): void {
  findTokens("text\n");
}

/** The first occurrence of each secret in a text, in order. */
export function findSecrets(
  text: string,
  variables: ReadonlyMap<string, string>,
  path = "",
): Match[] {
  const known = [...variables].flatMap(([value, name]) => {
    const start = text.indexOf(value);
    return start < 0 ? [] : { kind: `the value of $${name}`, start, value };
  });
  const tokens = findTokens(text, posix.basename(path)).filter((match) => !isExample(match));
  const all = [...known, ...tokens, ...isSettingsFile(path) ? findAssignedSecrets(text) : []];
  const distinct = new Map(all.toReversed().map((one) => [one.value, one]));
  return [...distinct.values()].sort((a, b) => a.start - b.start);
}

/** Whether a match is probably an example or a development default, and so no reason to refuse a commit. */
function isExample({ kind, value }: Match): boolean {
  return kind !== PRIVATE_KEY && isPlaceholder(value) ||
    kind === URL_PASSWORD && isPlainWord(value);
}

const URL_PASSWORD = "a password in a URL";

function createScanner(): (source: Source) => Match[] {
  let reports: (Report & { readonly rule: string })[] = [];
  const scanners = (loadRules() as unknown as Rule[])
    .filter(({ meta }) => meta.type === "scanner" && meta.id !== UNUSED_RULE)
    .map((rule) =>
      rule.create({
        createTranslator: () => (id, fields = {}) => ({ id, fields }),
        report: (report) =>
          reports.push({ ...report, rule: rule.meta.id.replace(RULE_PREFIX, "") }),
      }, { enableIDScanRule: true })
    );
  return (source) => {
    reports = [];
    for (const scanner of scanners) scanner.file(source);
    return reports.flatMap((report) => matchOf(source.content, report.rule, report) ?? []);
  };
}

function matchOf(text: string, rule: string, { message, range: [from, to] }: Report): Match | null {
  if (message.id === UNUSED_MESSAGE) return null;
  // Some ranges have the value's length but begin at its label. The message has the value itself.
  const quoted = Object.values(message.fields).find((field): field is string =>
    typeof field === "string" && field.length === to - from && text.includes(field, from)
  );
  const value = quoted ?? text.slice(from, to);
  const start = text.indexOf(value, from);
  if (!URL_RULES.includes(rule)) {
    const kind = rule === "privatekey" ? PRIVATE_KEY : `a credential for ${rule}`;
    return value === "" ? null : { kind, start, value };
  }
  const [, password, host] = URL_PARTS.exec(value) ?? [];
  if (!password || LOCAL_HOST.test(host!)) return null;
  return { kind: URL_PASSWORD, start: start + value.indexOf(`:${password}@`) + 1, value: password };
}
