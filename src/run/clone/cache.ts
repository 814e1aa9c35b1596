/**
 * A bare repository from which the jobs' clones copy their objects, so that the history is downloaded once.
 * No clone refers to it. It also serves the calls that need no work tree, such as reading a task.
 */
import fs from "node:fs";
import { join } from "node:path";
import { isRefName } from "../../git/refs/ref-name.ts";
import { initRepository } from "../../git/repository/init.ts";
import type { Repository } from "../../git/repository/repository.ts";
import { openOrigin } from "../../git/transport/origin.ts";
import type { ObjectFormat, Origin } from "../../git/types.ts";
import {
  createContext,
  followingSettings,
  type Settings,
} from "../../landing/client/call/context.ts";
import { openSession } from "../../landing/client/call/session.ts";
import { replaceFileDurable, writingTo } from "../../platform/fs/durable.ts";
import { temporaryDirectory } from "../../platform/fs/temporary.ts";
import { configText, openPlace, type Place, SILENT, type Source } from "./source.ts";

/** Each fetch adds a pack. In between, a new clone fetches the latest commits for itself. */
const REFRESH_MS = 3600_000;

export interface Cache extends Place {
  /** Returns the path to clone from. */
  refresh(signal: AbortSignal): Promise<string>;
  withOrigin<T>(use: (origin: Origin, cache: Repository) => Promise<T>): Promise<T>;
  /** The name of the branch that these settings select. */
  branchOf(settings: Settings, signal: AbortSignal): Promise<string>;
}

export function openCache(source: Source, format: ObjectFormat | undefined): Cache {
  const directory = join(source.directory, "cache");
  const place = { directory, settings: [...source.settings, ...source.login] };
  let latest: { readonly at: number; readonly done: Promise<void> } | undefined;
  if (!fs.existsSync(directory)) writingTo(directory, create);

  function create(): void {
    fs.mkdirSync(source.directory, { recursive: true, mode: 0o700 });
    const temporary = temporaryDirectory(source.directory, "cache-");
    const config = configText({ key: "remote.origin.url", value: source.url });
    initRepository(temporary, { bare: true, branch: "main", format, config });
    try {
      fs.renameSync(temporary, directory);
    } catch (error) {
      fs.rmSync(temporary, { recursive: true });
      if (!fs.existsSync(directory)) throw error;
    }
  }

  async function withOrigin<T>(use: (origin: Origin, cache: Repository) => Promise<T>): Promise<T> {
    const repository = openPlace(place);
    const origin = await openOrigin("origin", { repository });
    try {
      return await use(origin, repository);
    } finally {
      origin.close();
      repository.close();
    }
  }

  return {
    ...place,
    withOrigin,
    async branchOf(settings, signal) {
      const repository = openPlace(place);
      const opener = Object.assign(() => repository, {
        problem: () => null,
        close: repository.close,
      });
      const context = followingSettings(createContext(settings, opener, signal, SILENT));
      try {
        return (await openSession(context)).queue.names.branchName;
      } finally {
        context.close();
        opener.close();
      }
    },
    async refresh(signal) {
      if (source.isLocal) return source.url;
      if (latest === undefined || Date.now() - latest.at > REFRESH_MS) {
        const done = withOrigin((origin, cache) => fetchAll(origin, cache, signal));
        latest = { at: Date.now(), done };
        done.catch(() => latest = undefined);
      }
      await latest.done;
      return directory;
    },
  };
}

async function fetchAll(origin: Origin, cache: Repository, signal: AbortSignal): Promise<void> {
  const { head, refs } = await origin.refs(["refs/heads/", "refs/tags/"], signal);
  const tips = [...refs].filter(([name]) => /^refs\/(heads|tags)\//.test(name) && isRefName(name));
  const missing = [...new Set(tips.map(([, oid]) => oid))].filter((oid) => !cache.objects.has(oid));
  if (missing.length > 0) await origin.fetch(missing, cache.objects, { signal });
  const lines = tips.map(([name, oid]) => `${oid} ${name}\n`);
  replaceFileDurable(join(cache.gitDir, "packed-refs"), lines.join(""));
  if (head !== null && isRefName(head)) {
    replaceFileDurable(join(cache.gitDir, "HEAD"), `ref: ${head}\n`);
  }
}
