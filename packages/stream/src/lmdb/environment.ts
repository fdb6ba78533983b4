import { makeDirectoriesSync } from "@quorate/runtime/internal";
import { messageOf } from "@quorate/runtime/options/internal";
import { moduleUrl } from "@quorate/runtime/package-files/internal";
import {
  chmodSync,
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
import { StreamError } from "../base/stream-error.ts";
import { bootId } from "./boot.ts";

export type Environment = RootDatabase<Buffer, Buffer>;

const MAX_DATABASES = 8;
const requireModule = createRequire(moduleUrl(import.meta.url));
const LOCK = "-lock";
const BOOT = "-boot";
/** LMDB's magic number. It follows the generic page header on the first page. */
const MAGIC = Buffer.from("dec0efbe", "hex");
const HEADER_BYTES = 64;

/**
 * Opens the LMDB file at `path`, or replaces it if it cannot be trusted. Writes are never synced,
 * so after a reboot the file may be corrupt, and LMDB could crash on opening it.
 *
 * @throws {StreamError} `state-failed`
 */
export function openEnvironment(path: string): Environment {
  try {
    makeDirectoriesSync(dirname(path), 0o700);
    const boot = bootId();
    if (boot === undefined || read(path + BOOT) !== boot) removeEnvironment(path);
    writeFileSync(path + BOOT, boot ?? "");
    const environment = openExisting(path) ?? openNew(path);
    for (const kind of [BOOT, "", LOCK]) makePrivate(path + kind);
    return environment;
  } catch (cause) {
    if (cause instanceof StreamError) throw cause;
    throw stateFailed(path, "cannot be opened", cause);
  }
}

export function removeEnvironment(path: string): void {
  for (const kind of [BOOT, "", LOCK]) rmSync(path + kind, { force: true });
}

/** Creates a `state-failed` error that explains how to recover. */
export function stateFailed(path: string, what: string, cause?: unknown): StreamError {
  const why = cause === undefined ? "" : `: ${messageOf(cause)}`;
  const message = `${path} ${what}${why}. State files are a cache of the checkpoints, so you can delete them while the pipeline is stopped`;
  return new StreamError("state-failed", message, { cause });
}

/** Opens the file, or returns `undefined` if it is not a complete LMDB file. */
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
  // Accessing a mapped page beyond the end of a truncated file would crash the process.
  const bytes = ((lastPageNumber as number) + 1) * (pageSize as number);
  if (statSync(path).size >= bytes) return environment;
  void environment.close();
  return undefined;
}

/** Checks the header, because LMDB may crash the process on any other kind of file. */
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
    // The file is only a cache; see `openEnvironment`.
    noSync: true,
    // Access is random. The library supports this option, but its types omit it.
    noReadAhead: true,
  } as const;
  return lmdb().open<Buffer, Buffer>(options);
}

/** Runs `write` atomically, even if the process is killed. An exception does not roll it back. */
export function transact(environment: Environment, write: () => void): void {
  environment.transactionSync(write, lmdb().TransactionFlags.SYNCHRONOUS_COMMIT);
}

/** Loads the optional dependency on first use, so that its absence gives a clear error. */
function lmdb(): typeof import("lmdb") {
  try {
    return requireModule("lmdb") as typeof import("lmdb");
  } catch (cause) {
    const message = "lmdbState needs the package lmdb; install it with: npm install lmdb@3";
    throw new StreamError("invalid-option", message, { cause });
  }
}

/** Also covers the files of earlier versions, which were readable by everyone. */
function makePrivate(file: string): void {
  try {
    chmodSync(file, 0o600);
  } catch (error) {
    // The file belongs to another user, or its volume has no modes.
    if (!["EPERM", "ENOTSUP"].includes((error as NodeJS.ErrnoException).code ?? "")) throw error;
  }
}

function read(path: string): string | undefined {
  return existsSync(path) ? readFileSync(path, "utf8") : undefined;
}
