/** Reads and writes payloads. Each is serialised to JSON once and stored byte for byte in its own object. */
import { AgentqError, isAgentqError } from "../errors.ts";
import { errnoOf, ioError } from "../platform/fs/durable.ts";
import type { Descriptor, FileSystem } from "../platform/fs/files.ts";
import type { StoreContext } from "./admission.ts";
import { admitDirectory, admitFile } from "./admit.ts";
import {
  DIRECTORY_MODE,
  FILE_MODE,
  objectDirectory,
  payloadPath,
  type StorePaths,
} from "./layout.ts";
import type { StoreSite } from "./sites.ts";
import { type Json, PREPARED, type PreparedPayload, type Token } from "./types.ts";

/**
 * Wraps JSON text so that the store writes it unchanged instead of serialising a value.
 * @throws `payload-invalid` if the text is not JSON
 */
export function preparedPayload(jsonText: string): PreparedPayload {
  try {
    JSON.parse(jsonText);
  } catch (cause) {
    throw new AgentqError("payload-invalid", "the payload isn't JSON", { cause });
  }
  if (!jsonText.isWellFormed()) {
    throw new AgentqError(
      "payload-invalid",
      "the payload contains a lone surrogate, which UTF-8 cannot encode",
    );
  }
  return { [PREPARED]: true, jsonText };
}

/** Serialises a payload. Throws `payload-invalid` or `limit-exceeded`. */
export function payloadBytes(payload: Json | PreparedPayload, limit: number): Uint8Array {
  const text = isPrepared(payload) ? payload.jsonText : serialize(payload);
  const bytes = new TextEncoder().encode(text);
  if (bytes.length > limit) {
    throw new AgentqError(
      "limit-exceeded",
      `the payload is ${bytes.length} bytes, which exceeds the store's limit of ${limit}`,
      {
        hint: "Save the data in a file and enqueue the file's name.",
        details: { bytes: bytes.length, limit },
      },
    );
  }
  return bytes;
}

function isPrepared(payload: Json | PreparedPayload): payload is PreparedPayload {
  return typeof payload === "object" && payload !== null && PREPARED in payload;
}

function serialize(payload: Json): string {
  let text: string | undefined;
  try {
    text = JSON.stringify(payload);
  } catch (cause) {
    const reason = cause instanceof Error ? cause.message : String(cause);
    throw new AgentqError("payload-invalid", `the payload can't be written as JSON: ${reason}`, {
      cause,
    });
  }
  if (text === undefined) {
    throw new AgentqError(
      "payload-invalid",
      `the payload has type ${typeof payload}, which JSON cannot represent`,
    );
  }
  return text;
}

/** A new object: its directory and its file, written but not synced, and still open. */
export interface MadeObject {
  readonly directory: string;
  readonly path: string;
  readonly fd: Descriptor;
}

/**
 * Creates objects, each a directory with one file. The caller must sync them and `objects/`, and close the descriptors.
 * For several objects, the files are created on another thread while this one creates the next directory.
 */
export async function makeObjects(
  files: FileSystem<StoreSite>,
  paths: StorePaths,
  objects: readonly (readonly [Token, Uint8Array])[],
): Promise<MadeObject[]> {
  const isAlone = objects.length === 1;
  const made = await Promise.allSettled(
    objects.map(([object, bytes]) => makeObject(files, paths, object, bytes, isAlone)),
  );
  const failed = made.find(({ status }) => status === "rejected");
  if (failed === undefined) {
    return made.map((one) => (one as PromiseFulfilledResult<MadeObject>).value);
  }
  for (const one of made) if (one.status === "fulfilled") files.close(one.value.fd);
  throw (failed as PromiseRejectedResult).reason;
}

async function makeObject(
  files: FileSystem<StoreSite>,
  paths: StorePaths,
  object: Token,
  bytes: Uint8Array,
  isAlone: boolean,
): Promise<MadeObject> {
  const directory = objectDirectory(paths, object);
  const path = payloadPath(paths, object);
  makeObjectDirectory(files, directory);
  let fd: Descriptor | undefined;
  try {
    if (isAlone) {
      fd = files.create("object.create", path, FILE_MODE);
      files.write("object.write", fd, bytes);
    } else {
      fd = await files.createLater("object.create", path, FILE_MODE);
      fd = files.writeEarly("object.write", fd, path, bytes);
    }
    return { directory, path, fd };
  } catch (error) {
    if (fd !== undefined) files.close(fd);
    throw ioError("write", path, error);
  }
}

function makeObjectDirectory(files: FileSystem<StoreSite>, directory: string): void {
  try {
    files.mkdir("object.mkdir", directory, DIRECTORY_MODE);
  } catch (error) {
    if (errnoOf(error) === "EEXIST") {
      throw new AgentqError("store-invalid", `${directory} exists: an object token was reused`);
    }
    throw ioError("make", directory, error);
  }
}

/**
 * Reads a payload. Faults of the environment, which affect many payloads and can be fixed, keep their own codes.
 * @throws `payload-unreadable` if the object is missing, damaged or replaced; `mode-unsupported` for wrong permissions;
 * `identity-changed` for another owner; `io-error` if the read may succeed later (EMFILE, EACCES, EIO, …)
 */
export function readObject(context: StoreContext, object: Token): Uint8Array {
  const { platform: { files }, paths, policy, limits } = context;
  try {
    admitDirectory(files, objectDirectory(paths, object), policy);
    return admitFile(files, payloadPath(paths, object), policy, limits.maxPayloadBytes).bytes;
  } catch (error) {
    if (isEnvironmentError(error)) throw error;
    const errno = error instanceof AgentqError ? error.details?.errno : errnoOf(error);
    const lasting = errno === undefined || errno === "ENOENT";
    if (error instanceof AgentqError && error.code === "io-error" && !lasting) throw error;
    const reason = error instanceof Error ? error.message : String(error);
    throw new AgentqError("payload-unreadable", `the payload can't be read: ${reason}`, {
      cause: error,
      details: { object, ...(errno === undefined ? {} : { errno }) },
    });
  }
}

/** Whether the error is EIO, which may be temporary or permanent: a bad sector, a loose cable or a lost network. */
export function isReadFault(error: unknown): boolean {
  return isAgentqError(error, "io-error") && error.details?.errno === "EIO";
}

/** Whether the mode or owner is wrong. A copy, a restore or `chmod -R` does that to a whole tree at once. */
function isEnvironmentError(error: unknown): boolean {
  return isAgentqError(error, "mode-unsupported") ||
    (isAgentqError(error, "identity-changed") && error.details?.uid !== undefined);
}
