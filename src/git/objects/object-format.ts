/**
 * The hash functions that name git's objects. A repository and its origin use the same one, but one process may open
 * repositories of both formats. Code that has an id takes the format from its length, and other code asks the objects.
 */
import { AgentqError } from "../../errors.ts";
import { EMPTY_TREE, type ObjectFormat, type ObjectReader, type Oid } from "../types.ts";

export const SHA1: ObjectFormat = {
  name: "sha1",
  bytes: 20,
  digits: 40,
  hashVersion: 1,
  signatureHeader: "gpgsig",
  zero: "0".repeat(40),
  emptyTree: EMPTY_TREE,
  emptyBlob: "e69de29bb2d1d6434b8b29ae775ad8c2e48c5391",
};

export const SHA256: ObjectFormat = {
  name: "sha256",
  bytes: 32,
  digits: 64,
  hashVersion: 2,
  signatureHeader: "gpgsig-sha256",
  zero: "0".repeat(64),
  emptyTree: "6ef19b41225c5369f1c104d45d8d85efa9b057b53b14b4b9b939dd74decc5321",
  emptyBlob: "473a0f4c3be8a93681a267e3b1e9a7dcda1185436fe141f7749120a303721813",
};

export const OBJECT_FORMATS: readonly ObjectFormat[] = [SHA1, SHA256];

/** The source of a regular expression that matches an id of either format. It has no capturing group. */
export const OID_PATTERN = "[0-9a-f]{40}(?:[0-9a-f]{24})?";
/** Matches a text that is one id. */
export const WHOLE_OID: RegExp = new RegExp(`^${OID_PATTERN}$`);

export const formatNamed = (name: string | null): ObjectFormat | undefined =>
  OBJECT_FORMATS.find((format) => format.name === name);

/** The format of an id. Without one, it is SHA-1. */
export const formatOf = (oid: Oid | null | undefined): ObjectFormat =>
  oid?.length === SHA256.digits ? SHA256 : SHA1;

/** The format of a reader's objects. */
export const formatIn = (objects: ObjectReader): ObjectFormat => objects.format ?? SHA1;

export const isZeroOid = (oid: Oid | undefined): boolean => oid === formatOf(oid).zero;
export const isEmptyTree = (oid: Oid): boolean => oid === formatOf(oid).emptyTree;
export const isEmptyBlob = (oid: Oid): boolean => oid === formatOf(oid).emptyBlob;

/** @throws `repository-unsupported` unless the clone has the format of the origin at `url` */
export function assertSameFormat(clone: ObjectFormat, origin: ObjectFormat, url: string): void {
  if (clone.name === origin.name) return;
  throw new AgentqError(
    "repository-unsupported",
    `This clone has the object format ${clone.name}, but ${url} has ${origin.name}.`,
    {
      hint: "Commits cannot move between formats. Check the remote's URL. " +
        "If it is right, make a new clone with agentq clone URL DIR, and copy your changed files there.",
      details: { clone: clone.name, origin: origin.name },
    },
  );
}
