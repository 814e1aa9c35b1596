/**
 * Rewrites commits without their findings. A file or folder that should never have been added is removed. A secret
 * within a file or a message is replaced by a marker, in every version, so that the other changes and all merges keep
 * their meaning.
 */
import { parseCommit, serializeCommit } from "../../git/objects/commit.ts";
import { isTreeMode, parseTree, serializeTree } from "../../git/objects/tree.ts";
import type { ObjectDatabase, Oid } from "../../git/types.ts";
import { newLeaves } from "../../git/history/new-leaves.ts";
import { isEmptyTree } from "../../git/objects/object-format.ts";
import { decodeText, type FileText, type Finding, readText } from "./findings.ts";

export const MARKER = "REDACTED";

/**
 * @param commits the unlanded commits, parents first
 * @param sign returns the id of a new commit's signed form
 * @returns the new id of each commit that changed
 */
export async function rewriteWithout(
  objects: ObjectDatabase,
  commits: readonly Oid[],
  findings: readonly Finding[],
  sign: (commit: Oid) => Promise<Oid>,
): Promise<Map<Oid, Oid>> {
  const removed = new Set(findings.flatMap(({ paths }) => paths));
  const values = [...new Set(findings.flatMap(({ value }) => value ?? []))]
    .sort((a, b) => b.length - a.length);
  const masked = new Set<string>();

  function mask(file: FileText | null): Uint8Array | null {
    if (file === null) return null;
    const text = values.reduce((left, value) => left.replaceAll(value, MARKER), file.text);
    return text === file.text ? null : file.encode(text);
  }

  function rewriteTree(tree: Oid, prefix: string, paths: readonly string[]): Oid {
    const entries = parseTree(objects.read(tree).data, tree).flatMap((entry) => {
      const path = prefix + entry.path;
      if (removed.has(path)) return [];
      if (!isTreeMode(entry.mode)) {
        const content = masked.has(path) ? mask(readText(objects, entry.oid)) : null;
        return content === null ? entry : { ...entry, oid: objects.write("blob", content) };
      }
      const below = paths.filter((one) => one.startsWith(`${path}/`));
      const oid = below.length === 0 ? entry.oid : rewriteTree(entry.oid, `${path}/`, below);
      return isEmptyTree(oid) ? [] : { ...entry, oid };
    });
    return objects.write("tree", serializeTree(entries));
  }

  const rewritten = new Map<Oid, Oid>();
  for (const oid of commits) {
    const commit = parseCommit(objects.read(oid).data, oid);
    const own = findings.filter((finding) => finding.commit === oid);
    if (own.length === 0 && !commit.parents.some((parent) => rewritten.has(parent))) continue;
    // A later commit may have moved the file or the secret, which is no finding of its own.
    for (const { path, oid: blob } of newLeaves(objects, oid, commit.parents)) {
      if (isRemovedContent(blob)) removed.add(path);
      else if (values.length > 0 && mask(readText(objects, blob)) !== null) masked.add(path);
    }
    const content = serializeCommit({
      ...commit,
      tree: rewriteTree(commit.tree, "", [...removed, ...masked]),
      parents: commit.parents.map((parent) => rewritten.get(parent) ?? parent),
      headers: commit.headers.filter(({ name }) => !name.startsWith("gpgsig")),
      message: mask(decodeText(commit.message)) ?? commit.message,
    });
    rewritten.set(oid, await sign(objects.write("commit", content)));
  }
  return rewritten;

  function isRemovedContent(blob: Oid): boolean {
    return findings.some((finding) => finding.blob === blob) && objects.stat(blob).size > 0;
  }
}
