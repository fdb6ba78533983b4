/** The names that a commit gives to objects. `commit.ts` has the protocol. */
import { randomBytes } from "node:crypto";
import type { ListedObject } from "@quorate/runtime/s3/internal";

export const RECORD_PREFIX = "_commit-";
/** An empty object that exists briefly while a run tests the server. It is no part of a result. */
export const PROBE_NAME = "_probe";
const RECORD = /^((?:.*\/)?)_commit-([1-9]\d{0,14})$/s;
const RUN_IN_NAME = /-r[\da-f]{16}(\.[^/]*)?$/;

/** The record of one commit. It is empty once the commit is finished. */
export interface CommitRecord extends ListedObject {
  /** The result's prefix, which ends with a slash. */
  readonly directory: string;
  readonly number: number;
}

export function recordOf(object: ListedObject): CommitRecord | undefined {
  const [, directory, number] = RECORD.exec(object.key) ?? [];
  return directory === undefined ? undefined : { ...object, directory, number: Number(number) };
}

/** Returns the record with the highest number in each directory. */
export function lastRecords(objects: Iterable<ListedObject>): Map<string, CommitRecord> {
  const last = new Map<string, CommitRecord>();
  for (const object of objects) {
    const record = recordOf(object);
    if (record && record.number > (last.get(record.directory)?.number ?? 0)) {
      last.set(record.directory, record);
    }
  }
  return last;
}

/** It starts with a letter, so that the files of every run sort in the same order. */
export function newRunId(): string {
  return `r${randomBytes(8).toString("hex")}`;
}

/** Turns `day=1/part-00000.csv` into `day=1/part-00000-RUN.csv`. */
export function withRunId(path: string, run: string): string {
  return path.replace(/([^/][^/.]*)([^/]*)$/, `$1-${run}$2`);
}

export function hasRunId(key: string): boolean {
  return RUN_IN_NAME.test(key);
}

/** Consoles create `dir/` for a directory, and Hadoop's older file systems `dir_$folder$`. */
export function isDirectoryMarker({ key, bytes }: ListedObject): boolean {
  return key.endsWith("/") || (bytes === 0 && key.endsWith("_$folder$"));
}
