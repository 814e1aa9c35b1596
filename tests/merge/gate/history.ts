/** Histories in memory, for tests of the gate that need no git. */
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { serializeCommit } from "../../../src/git/objects/commit.ts";
import { serializeTree } from "../../../src/git/objects/tree.ts";
import { checkGate, type GateRequest, type GateVerdict } from "../../../src/merge/gate.ts";
import { overlay } from "../../../src/merge/overlay.ts";

/** Files by path: their content, or a mode and a content. */
export type Files = Record<string, string | [mode: number, content: string]>;

export function history() {
  const missing = (oid: string): never => assert.fail(`${oid} is missing`);
  const db = overlay({ read: missing, has: () => false, stat: missing });
  let time = 1_700_000_000;
  function treeOf(files: Files, folder = ""): string {
    const inside = Object.keys(files).filter((path) => path.startsWith(folder));
    const names = new Set(inside.map((path) => path.slice(folder.length).split("/")[0]!));
    const entries = [...names].map((path) => {
      const file = files[folder + path];
      if (file === undefined) {
        return { path, mode: 0o40000, oid: treeOf(files, `${folder}${path}/`) };
      }
      const [mode, content] = typeof file === "string" ? [0o100644, file] : file;
      return { path, mode, oid: db.write("blob", Buffer.from(content)) };
    });
    return db.write("tree", serializeTree(entries));
  }
  function commit(
    files: Files,
    parents: string[] = [],
    message = "change",
    author?: string,
  ): string {
    const tree = treeOf(files);
    const who = `A <a@b> ${time++} +0000`;
    return db.write(
      "commit",
      serializeCommit({
        tree,
        parents,
        author: author ?? who,
        committer: who,
        message: `${message}\n`,
      }),
    );
  }
  const judge = (tip: string, candidate: string, more: Partial<GateRequest> = {}) =>
    checkGate(db, { tip, candidate, ...more });
  return { db, commit, judge };
}

/** The base, the branch, the candidate's own work, its merge of the branch, and later commits. */
export type Merge = readonly (Files | string)[];

/** A string stands for the file `f`, between other lines. */
export const filesOf = (files: Files | string): Files =>
  typeof files === "string" ? { f: padded(files) } : files;
export const numbered = (name: string, count: number): string =>
  Array.from({ length: count }, (_, i) => `${name} ${i}\n`).join("");
export const padded = (text: string): string => numbered("head", 5) + text + numbered("tail", 5);

export function judgeMerge(versions: Merge, more: Partial<GateRequest> = {}): GateVerdict {
  const [base, branch, own, result, ...later] = versions.map(filesOf);
  const { commit, judge } = history();
  const root = commit(base!);
  const tip = commit(branch!, [root], "the branch's change");
  const merge = commit(result!, [commit(own!, [root], "own change"), tip], "merge");
  return judge(tip, later.reduce((parent, files) => commit(files, [parent]), merge), more);
}

export function refusal(verdict: GateVerdict) {
  assert.ok(!verdict.ok, "the gate let it through");
  return verdict;
}

export const idsIn = (verdict: GateVerdict): string[] =>
  [...refusal(verdict).report.matchAll(/\[id (\w+)\]/g)].map(([, id]) => id!);
export const diffIn = (verdict: GateVerdict): string[] =>
  refusal(verdict).report.split("\n").filter((line) => /^[-+]/.test(line));
