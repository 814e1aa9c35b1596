/** The one place where the content of a file that both sides changed is merged. */
import { AgentqError } from "../../errors.ts";
import { isLfsPointer } from "../../git/objects/lfs-pointer.ts";
import type { Attributes } from "../../git/paths/attributes.ts";
import { pathText } from "../state.ts";
import { awaited, type Steps } from "../steps.ts";
import { mergeTexts } from "../text/merge3.ts";
import type { MergeOptions } from "../types.ts";
import { mapThree, type MergeJob, type Three } from "./model.ts";

const DEFAULT_MARKER_SIZE = 7;
const MAX_MARKER_SIZE = 255;
const SNIFFED_BYTES = 8000;

export interface ContentRequest {
  /** The path of the merged file, which selects its attributes. */
  readonly path: string;
  /** The base is empty if both sides added the file. */
  readonly contents: Three<Uint8Array>;
  readonly labels: Three<string>;
  /** Lengthens the markers of a result that may end up inside another conflict. */
  readonly markerPadding: number;
}

export type MergedContent =
  | { readonly verdict: "clean"; readonly data: Uint8Array }
  | {
    readonly verdict: "conflict";
    readonly data: Uint8Array;
    readonly regions: readonly string[];
    readonly reason?: string | null | undefined;
  }
  | { readonly verdict: "binary" };

type Method = "text" | "union" | "binary" | { readonly command: string };

/** Merges three versions of a regular file by the method that its attributes select. */
export function* mergeFileContent(
  { options, depth }: Pick<MergeJob, "options" | "depth">,
  { path, labels, markerPadding, ...request }: ContentRequest,
): Steps<MergedContent> {
  const attributes = options.attributes?.(path);
  const method = methodFor(options, attributes, depth);
  const markerSize = markerSizeOf(attributes) + markerPadding;
  const contents = mapThree(request.contents, (data) => options.renormalize?.(path, data) ?? data);

  if (typeof method === "object") {
    if (!options.runDriver) {
      throw new AgentqError("config-invalid", `The merge driver of ${pathText(path)} cannot run.`, {
        hint: "Pass runDriver together with drivers in the merge options.",
      });
    }
    const running = options.runDriver({ ...method, ...contents, path, markerSize });
    const { data, status } = running instanceof Promise ? yield* awaited(running) : running;
    return status === 0 ? { verdict: "clean", data } : { verdict: "conflict", data, regions: [] };
  }
  if (method === "binary" || Object.values(contents).some(looksBinary)) {
    return { verdict: "binary" };
  }

  const { data, conflicts, regions } = mergeTexts(contents.base, contents.ours, contents.theirs, {
    labels,
    markerSize,
    style: options.style,
    isBase: depth > 0,
    ...method === "union" && { favor: "both" },
  });
  const resolver = depth === 0 ? options.resolveConflict : options.resolveConflict?.forBases;
  const versions = [contents.base, contents.ours, contents.theirs] as const;
  const disputed = conflicts === 0 && resolver?.dispute?.(path, versions, data);
  if (disputed) {
    const marked = mergeTexts(new Uint8Array(), ...disputed, { labels, markerSize });
    return { verdict: "conflict", data: marked.data, regions: marked.regions };
  }
  const resolved = conflicts > 0 && contents.base.length > 0 ? resolver?.(path, versions) : null;
  if (resolved) return { verdict: "clean", data: resolved };
  const realigned = method === "text" && resolver?.realign?.(path, versions, conflicts === 0);
  if (realigned) {
    // Without a base, the other styles would show the whole file twice.
    const style = realigned[0].length > 0 ? options.style : "merge";
    const marked = mergeTexts(...realigned, { labels, markerSize, style });
    return { verdict: "conflict", data: marked.data, regions: marked.regions };
  }
  if (conflicts > 0) {
    const reason = contents.base.length > 0 ? resolver?.explain?.(path, versions) : null;
    return { verdict: "conflict", data, regions, reason };
  }
  return { verdict: "clean", data: resolver?.correct?.(path, versions, data) ?? data };
}

/** Interprets the `merge` attribute as gitattributes(5) describes it. */
function methodFor(
  { drivers, defaultDriver }: MergeOptions,
  attributes: Attributes | undefined,
  depth: number,
): Method {
  const setting = attributes?.get("merge") ?? defaultDriver ?? true;
  if (typeof setting === "boolean") return setting ? "text" : "binary";
  const name = depth > 0 ? drivers?.get(setting)?.recursive ?? setting : setting;
  const driver = drivers?.get(name);
  if (driver === undefined) return name === "union" || name === "binary" ? name : "text";
  if (driver.command) return { command: driver.command };
  throw new AgentqError("config-invalid", `The merge driver ${name} has no command.`, {
    hint: `Set merge.${name}.driver, or remove the driver's other settings.`,
    details: { key: `merge.${name}.driver` },
  });
}

/** The length of a file's conflict markers, from its `conflict-marker-size` attribute. */
export function markerSizeOf(attributes: Attributes | undefined): number {
  const size = Number.parseInt(String(attributes?.get("conflict-marker-size")), 10);
  return size > 0 ? Math.min(size, MAX_MARKER_SIZE) : DEFAULT_MARKER_SIZE;
}

/** Whether there is a NUL byte near the start. */
export function hasNul(data: Uint8Array): boolean {
  return data.subarray(0, SNIFFED_BYTES).includes(0);
}

/** Whether a blob means something only as a whole. The lines of a Git LFS pointer cannot be combined or compared. */
export function looksBinary(data: Uint8Array): boolean {
  return hasNul(data) || isLfsPointer(data);
}
