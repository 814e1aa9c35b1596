/**
 * Keeps an installation apart from the machine's stores. Behind a symbolic link, a check could change a package without
 * breaking the seal. Through a hard link, it would also change the store, and so every later installation.
 */
import fs from "node:fs";
import { posix } from "node:path";
import { ioError } from "../../../platform/fs/durable.ts";
import { fsPath } from "../../../platform/fs/path-bytes.ts";
import type { Install } from "../../settings/install.ts";
import type { Manager } from "../../settings/managers.ts";
import type { Place } from "./family.ts";

interface StoreSettings {
  readonly variables: readonly string[];
  readonly flags: readonly string[];
}

/** pnpm 10 reads only the flags. Later versions compare an installation with the variables before they run a script. */
const PRIVATE: Partial<Record<Manager, StoreSettings>> = {
  pnpm: {
    variables: [
      "pnpm_config_enable_global_virtual_store=false",
      "pnpm_config_virtual_store_type=project",
      "pnpm_config_package_import_method=clone-or-copy",
    ],
    flags: [
      "--config.enable-global-virtual-store=false",
      "--config.package-import-method=clone-or-copy",
    ],
  },
  bun: { variables: ["BUN_INSTALL_GLOBAL_STORE=0"], flags: ["--backend=copyfile"] },
};

/** The same for commands that agentq does not know, such as a `setup` or those of an agent. */
export const PRIVATE_STORES: Readonly<Record<string, string>> = {
  ...Object.fromEntries(
    Object.values(PRIVATE).flatMap(({ variables }) => variables).map((one) => one.split("=")),
  ),
  UV_LINK_MODE: "copy",
};

/** What the shell of an install or a check runs first. Both need it, or a check's manager would install again. */
export function storeVariables(installs: readonly Install[]): string {
  const variables = new Set(installs.flatMap(({ manager }) => PRIVATE[manager]?.variables ?? []));
  return variables.size === 0 ? "" : `export ${[...variables].join(" ")}; `;
}

/** The command, with the flags that make its manager copy each package into the checkout. */
export const withPrivateStore = ({ manager, command }: Install): string =>
  [command, ...PRIVATE[manager]?.flags ?? []].join(" ");

/** Replaces each hard link at or below the roots with a copy. Deno has no setting that prevents them. @throws `io-error` */
export function copyHardLinks({ files }: Place, roots: readonly string[]): void {
  const pending = [...roots];
  for (const path of pending) {
    const stat = files.glance(path);
    if (stat?.isDirectory()) {
      files.list(path).forEach(({ name }) => pending.push(`${path}/${name}`));
    }
    if (!stat?.isFile() || stat.nlink === 1) continue;
    const file = fsPath(files.root, path);
    const copy = fsPath(files.root, posix.join(path, "../.agentq-copy"));
    try {
      fs.copyFileSync(file, copy, fs.constants.COPYFILE_EXCL | fs.constants.COPYFILE_FICLONE);
      fs.utimesSync(copy, stat.atimeMs / 1000, stat.mtimeMs / 1000);
      fs.renameSync(copy, file);
    } catch (error) {
      throw ioError("copy", String(file), error);
    }
  }
}
