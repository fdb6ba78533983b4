import { makeDirectoriesSync } from "@quorate/runtime";
import { messageOf } from "@quorate/runtime/options";
import { moduleUrl } from "@quorate/runtime/package-files";
import {
  closeSync,
  existsSync,
  openSync,
  readFileSync,
  readSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { createRequire } from "node:module";
import { dirname } from "node:path";
import type { RootDatabase } from "lmdb";
import { StreamError } from "../stream-error.ts";
import { bootId } from "./boot.ts";

export type Environment = RootDatabase<Buffer, Buffer>;

const MAX_DATABASES = 8;
const requireModule = createRequire(moduleUrl(import.meta.url));
const LOCK = "-lock";
const BOOT = "-boot";
/** In the header of the first page, after that of all pages. */
const MAGIC = Buffer.from("dec0efbe", "hex");
const HEADER_BYTES = 64;

/**
 * Opens the LMDB file at `path`, or a new one if that cannot be trusted: it is not waited for the disk,
 * so after the system has stopped there may be anything in it, which LMDB must not even look at.
 *
 * @throws {StreamError} `state-failed`
 */
export function openEnvironment(path: string): Environment {
  try {
    makeDirectoriesSync(dirname(path));
    const boot = bootId();
    if (boot === undefined || read(path + BOOT) !== boot) removeEnvironment(path);
    writeFileSync(path + BOOT, boot ?? "");
    return openExisting(path) ?? openNew(path);
  } catch (cause) {
    if (cause instanceof StreamError) throw cause;
    throw stateFailed(path, "cannot be opened", cause);
  }
}

export function removeEnvironment(path: string): void {
  for (const kind of [BOOT, "", LOCK]) rmSync(path + kind, { force: true });
}

/** @returns an error whose message says what to do */
export function stateFailed(path: string, what: string, cause?: unknown): StreamError {
  const why = cause === undefined ? "" : `: ${messageOf(cause)}`;
  const message = `${path} ${what}${why}. State files are a cache of the checkpoints, so you can delete them while the pipeline is stopped`;
  return new StreamError("state-failed", message, { cause });
}

/** What is there; undefined if that is no whole file of LMDB's. */
function openExisting(path: string): Environment | undefined {
  if (!isLmdb(path)) return undefined;
  let environment: Environment;
  try {
    environment = open(path);
  } catch (error) {
    if (error instanceof StreamError) throw error;
    return undefined;
  }
  const { lastPageNumber, pageSize } = environment.getStats() as Record<string, number>;
  // To touch what was cut off would end the process.
  const bytes = ((lastPageNumber as number) + 1) * (pageSize as number);
  if (statSync(path).size >= bytes) return environment;
  void environment.close();
  return undefined;
}

/** At anything else, LMDB may end the process. */
function isLmdb(path: string): boolean {
  if (!existsSync(path)) return false;
  const file = openSync(path, "r");
  try {
    const header = Buffer.alloc(HEADER_BYTES);
    readSync(file, header, 0, HEADER_BYTES, 0);
    return header.includes(MAGIC);
  } finally {
    closeSync(file);
  }
}

function openNew(path: string): Environment {
  for (const kind of ["", LOCK]) rmSync(path + kind, { force: true });
  return open(path);
}

function open(path: string): Environment {
  const options = {
    path,
    noSubdir: true,
    maxDbs: MAX_DATABASES,
    encoding: "binary",
    keyEncoding: "binary",
    // A cache: see above.
    noSync: true,
    // Of the library, but not in its types: keys come in any order.
    noReadAhead: true,
  } as const;
  return lmdb().open<Buffer, Buffer>(options);
}

/** All that `write` does, or nothing of it, whenever the process is killed. What it throws undoes nothing. */
export function transact(environment: Environment, write: () => void): void {
  environment.transactionSync(write, lmdb().TransactionFlags.SYNCHRONOUS_COMMIT);
}

/** Loaded when a file is opened, so that a missing one is an error that says so. */
function lmdb(): typeof import("lmdb") {
  try {
    return requireModule("lmdb") as typeof import("lmdb");
  } catch (cause) {
    const message = "lmdbState needs the package lmdb; install it with: npm install lmdb@3";
    throw new StreamError("invalid-option", message, { cause });
  }
}

function read(path: string): string | undefined {
  return existsSync(path) ? readFileSync(path, "utf8") : undefined;
}
