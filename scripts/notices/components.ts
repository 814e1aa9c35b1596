/** Finds the notice of each part of Bun among the texts on this machine. */
import { existsSync, readdirSync } from "node:fs";
import { join } from "node:path";
import {
  CRATES,
  POLYFILLS,
  SHARED_WITH_NODE,
  type Upstream,
  UPSTREAMS,
} from "../../cli/notices/libraries.ts";
import { readText, section } from "../../cli/notices/packages.ts";
import type { Component } from "../../cli/notices/runtime.ts";

export interface NoticeSources {
  /** The text of the licence file of Node.js. */
  readonly nodeLicence?: string | undefined;
  /** The directory that scripts/fetch-notices.ts has filled. */
  readonly fetched?: string;
  /** The directory with the documentation of the installed Debian packages. */
  readonly debianDocs?: string;
}

/** The name of a fetched text. It has the ref, so that the text of an earlier pin is not used. */
export const fetchedName = ({ repository, ref }: Upstream): string =>
  `${repository.replace("/", "+")}@${ref}.txt`;

export const BUN: Upstream = UPSTREAMS.find(({ name }) => name === "Bun")!;

/** The sets of packages whose notices are fetched into one file each, and what a build names as missing without it. */
export const FETCHED_SETS = {
  polyfills: { file: `polyfills+${fetchedName(BUN)}`, covers: POLYFILLS },
  crates: { file: `crates+${fetchedName(BUN)}`, covers: [CRATES] },
} as const;

const NODE_ENTRY = /^- ([^,\n]+), located at .*\n {2}"""\n([^]*?)\n {2}"""/gm;

export function runtimeComponents(sources: NoticeSources): Component[] {
  const inNode = new Map(
    [...(sources.nodeLicence ?? "").matchAll(NODE_ENTRY)].map(([, name, text]) => [name, text]),
  );
  return [
    ...UPSTREAMS.map((upstream) => fromUpstream(upstream, sources)),
    ...Object.entries(SHARED_WITH_NODE).map(([name, alias]) =>
      library(name, "Node.js", inNode.get(alias))
    ),
    ...Object.values(FETCHED_SETS).flatMap(({ file, covers }): Component[] => {
      const text = sources.fetched && readIfPresent(join(sources.fetched, file));
      return text
        ? [{ name: file, sections: [text] }]
        : covers.map((name) => ({ name, sections: [] }));
    }),
  ];
}

function fromUpstream(upstream: Upstream, { fetched, debianDocs }: NoticeSources): Component {
  const { name, repository, ref, debian } = upstream;
  const text = fetched && readIfPresent(join(fetched, fetchedName(upstream)));
  if (text) return library(name, `https://github.com/${repository}/tree/${ref}`, text);
  if (!debian || !debianDocs || !existsSync(debianDocs)) return { name, sections: [] };
  const found = readdirSync(debianDocs).sort().find((one) => debian.test(one));
  return library(
    name,
    `the Debian package ${found}`,
    found && readIfPresent(join(debianDocs, found, "copyright")),
  );
}

function library(name: string, source: string, text: string | undefined): Component {
  const sections = text
    ? [section(`${name} (in the runtime)`, `This copy comes from ${source}.\n\n${text}`)]
    : [];
  return { name, sections };
}

const readIfPresent = (path: string): string | undefined =>
  existsSync(path) ? readText(path) : undefined;
