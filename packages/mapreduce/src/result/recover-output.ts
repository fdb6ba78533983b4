import { join, resolve } from "node:path";
import { FileSystemError } from "@quorate/runtime";
import { type Disk, writeSynced } from "../disk/disk.ts";
import { openedFile } from "../disk/opened-file.ts";
import {
  JOB_ID,
  jobMarkerName,
  outputNames,
  type OutputNames,
  SUCCESS_NAME,
} from "./output-names.ts";

/**
 * Completes an output replacement that a crash interrupted, and otherwise does nothing. Every job
 * calls it before reading or writing the directory.
 *
 * The new output is committed as soon as the intent file is durable. It then replaces the old
 * output in two renames, between which the path does not exist. Any process can resume the
 * replacement, even concurrently with another: each step is a rename that has no effect if it is
 * repeated, and the replaced directory is checked before it is removed.
 *
 * @param output The output directory, absolute or relative to the working directory.
 * @throws {FileSystemError} if the disk fails. The call can be retried.
 */
export function recoverOutput(disk: Disk, output: string): void {
  const names = outputNames(resolve(output));
  const job = readIntent(disk, names.intent);
  if (job !== undefined) finishReplacement(disk, names, job);
}

/** Durably records that `job` replaces the output. The output itself is not changed yet. */
export function writeIntent(disk: Disk, names: OutputNames, job: string): void {
  const draft = names.draft(job);
  disk.remove(draft);
  writeSynced(disk, draft, JSON.stringify({ job }));
  disk.rename(draft, names.intent);
  disk.syncDirectory(names.parent);
}

/** Performs the remaining steps of a replacement, then removes the intent file. */
export function finishReplacement(disk: Disk, names: OutputNames, job: string): void {
  const staging = names.staging(job);
  const replaced = names.replaced(job);
  if (disk.exists(staging)) {
    moveAside(disk, names.output, replaced);
    renameIfExists(disk, staging, names.output);
  }
  // If another process finished both renames first, ours moved the new output away. Undo that.
  if (!disk.exists(names.output)) renameIfExists(disk, replaced, names.output);
  // Sync before removing, so that programs that ignore the intent file never see a partly deleted
  // old output after a crash.
  disk.syncDirectory(names.parent);
  removeReplaced(disk, names, job);
  disk.syncDirectory(names.parent); // without the intent file, nothing would remove the leftovers
  disk.remove(names.intent);
  disk.syncDirectory(names.parent);
}

function moveAside(disk: Disk, output: string, replaced: string): void {
  try {
    renameIfExists(disk, output, replaced);
  } catch (error) {
    // Another process has already moved the old output.
    if (!disk.exists(replaced)) throw error;
  }
}

/**
 * Removes the old output. A concurrent process may have moved the new output to the same path by
 * mistake, so a directory that `job` wrote is left for that process to move back. The directory is
 * renamed first, so that no process can move data into it during the removal.
 */
function removeReplaced(disk: Disk, names: OutputNames, job: string): void {
  const replaced = names.replaced(job);
  const trash = `${replaced}.removed`;
  if (disk.exists(replaced) && !isOutputOf(disk, replaced, job)) {
    disk.remove(trash);
    renameIfExists(disk, replaced, trash);
  }
  disk.remove(trash);
}

function renameIfExists(disk: Disk, from: string, to: string): void {
  try {
    disk.rename(from, to);
  } catch (error) {
    if (!(error instanceof FileSystemError && error.code === "not-found")) throw error;
  }
}

/** Whether `directory` is the output that `job` committed. */
export function isOutputOf(disk: Disk, directory: string, job: string): boolean {
  const success = readIfExists(disk, join(directory, SUCCESS_NAME));
  if (success === "") return disk.exists(join(directory, jobMarkerName(job)));
  return success !== undefined && parseJobId(success) === job;
}

function readIntent(disk: Disk, path: string): string | undefined {
  const intent = readIfExists(disk, path);
  if (intent === undefined) return undefined;
  const job = parseJobId(intent);
  if (job !== undefined && JOB_ID.test(job)) return job;
  throw new FileSystemError("io-error", path, `${path} is corrupt: it contains no valid job ID`);
}

/** Returns the job ID in a marker or intent file, or `undefined` if another program wrote it. */
function parseJobId(text: string): string | undefined {
  try {
    const { job } = JSON.parse(text) as { readonly job?: unknown };
    return typeof job === "string" ? job : undefined;
  } catch {
    return undefined;
  }
}

function readIfExists(disk: Disk, path: string): string | undefined {
  if (!disk.exists(path)) return undefined;
  try {
    using file = openedFile(disk.open(path));
    const bytes = Buffer.alloc(file.size);
    file.read(bytes, 0);
    return bytes.toString();
  } catch (error) {
    // Another process removed the file after the check above.
    if (error instanceof FileSystemError && error.code === "not-found") return undefined;
    throw error;
  }
}
