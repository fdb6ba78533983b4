/**
 * Replaces the result below a prefix, on a store that cannot rename.
 *
 * A run uploads its files as multipart uploads, which are invisible until they are completed. It
 * then creates the record `_commit-N`, on the condition that it does not exist. That is the commit
 * point: the record lists the uploads to complete and the keys to delete, so any run can finish it,
 * and then empties it.
 *
 * - Record N + 1 is created only after record N is empty or can never be finished. So while the last
 *   record is empty, the files are exactly those of one run.
 * - File names have their run's ID, so a delayed delete cannot remove a later run's file.
 * - Records are never deleted, because a delayed run could then create one again.
 */
import { rejectForeignFiles } from "../result/foreign-files.ts";
import { emitWarning } from "@quorate/runtime/internal";
import {
  abortUpload,
  completeUpload,
  download,
  ifNotFound,
  isConditionFailure,
  type ListedObject,
  listObjects,
  putObject,
  type S3Bucket,
  S3Error,
  type Upload,
} from "@quorate/runtime/s3/internal";
import { concurrently } from "../concurrently.ts";
import { MapReduceError } from "../mapreduce-error.ts";
import { SUCCESS_NAME } from "../result/output-names.ts";
import { MAX_REQUESTS } from "./buckets.ts";
import {
  type CommitRecord,
  isDirectoryMarker,
  lastRecords,
  PROBE_NAME,
  RECORD_PREFIX,
  recordOf,
} from "./object-names.ts";

const EMPTY = new Uint8Array();

/** An upload with all its parts. */
export interface StagedFile extends Upload {
  readonly etags: readonly string[];
}

interface RecordName {
  readonly key: string;
  /** Also in the record's metadata, where it remains after the record has been emptied. */
  readonly run: string;
}

/** The contents of a record, as JSON. */
export interface Commit extends RecordName {
  readonly format: 1;
  readonly files: readonly StagedFile[];
  /** The keys of the earlier result. */
  readonly stale: readonly string[];
  /** The earlier records whose uploads have expired. They are emptied with this one. */
  readonly superseded: readonly RecordName[];
}

export interface Destination {
  readonly bucket: S3Bucket;
  /** For messages. */
  readonly url: string;
  /** Ends with a slash. */
  readonly prefix: string;
  readonly overwrite: boolean;
}

/**
 * Finishes an interrupted commit, and returns what the next one must do besides adding its files.
 *
 * @throws {MapReduceError} `output-exists`.
 */
export async function planCommit(
  to: Destination,
): Promise<Pick<Commit, "key" | "stale" | "superseded">> {
  const { bucket, prefix } = to;
  // A policy may allow only the keys below the prefix. Any other failure recurs in the listing.
  if (await sizeOf(bucket, prefix.slice(0, -1)).catch(() => undefined)) {
    throw new MapReduceError("output-exists", `${to.url} is an object; choose another directory`);
  }
  // The files are listed last. They can change afterwards only if another run takes the next number.
  const last = await lastRecord(bucket, prefix);
  const pending = last?.bytes ? await readRecord(bucket, last.key) : undefined;
  const expired = pending && !(await finishCommit(to, pending)) ? pending : undefined;
  if (expired) await abortUploads(bucket, expired.files);
  const objects = (await listObjects(bucket, prefix)).filter(
    (each) => !isDirectoryMarker(each) && each.key !== prefix + PROBE_NAME,
  );
  checkReplaceable(to, objects);
  const files = objects.filter((object) => recordOf(object)?.directory !== prefix);
  const stale = new Set([...files, ...(expired?.files ?? [])].map(({ key }) => key));
  stale.delete(prefix + SUCCESS_NAME);
  return {
    key: `${prefix}${RECORD_PREFIX}${(last?.number ?? 0) + 1}`,
    stale: [...stale],
    superseded: expired ? [...expired.superseded, { key: expired.key, run: expired.run }] : [],
  };
}

async function lastRecord(bucket: S3Bucket, prefix: string): Promise<CommitRecord | undefined> {
  return lastRecords(await listObjects(bucket, prefix + RECORD_PREFIX)).get(prefix);
}

function checkReplaceable(
  { url, prefix, overwrite }: Destination,
  objects: readonly ListedObject[],
): void {
  if (objects.length === 0) return;
  const isResult =
    lastRecords(objects).has(prefix) || objects.some(({ key }) => key === prefix + SUCCESS_NAME);
  if (overwrite && isResult) {
    return rejectForeignFiles(
      url,
      objects.map(({ key }) => key.slice(prefix.length)),
    );
  }
  const advice = overwrite
    ? `it has no ${SUCCESS_NAME} file, so it is not the output of a job and is never overwritten`
    : "choose another directory, or set overwrite";
  throw new MapReduceError("output-exists", `${url} already exists; ${advice}`);
}

/** Returns `undefined` if the record has been emptied. */
async function readRecord(bucket: S3Bucket, key: string): Promise<Commit | undefined> {
  const chunks: Uint8Array[] = [];
  for await (const chunk of download(bucket, key)) chunks.push(chunk);
  const text = Buffer.concat(chunks).toString();
  if (text === "") return undefined;
  const commit = JSON.parse(text) as Commit;
  // A copy of a record must not change the prefix that it was copied from.
  if (commit.format === 1 && commit.key === key) return commit;
  throw new Error(`${key} was copied from elsewhere, or written by a later version of Quorate`);
}

/** The server has rejected `If-None-Match`, and has written nothing. */
export class NoConditionalWrites extends Error {}

/** Returns false if the object exists. @throws {NoConditionalWrites} */
export async function createObject(
  bucket: S3Bucket,
  key: string,
  bytes: Uint8Array = EMPTY,
  metadata: Record<string, string> = {},
): Promise<boolean> {
  try {
    await putObject(bucket, key, bytes, { IfNoneMatch: "*", Metadata: metadata });
    return true;
  } catch (cause) {
    if (isConditionFailure(cause)) return false;
    if (!(cause instanceof S3Error && cause.reason === "NotImplemented")) throw cause;
    const message =
      "the server does not implement If-None-Match, which a commit needs; upgrade the server, " +
      "or write the result to a directory and upload it with another tool";
    throw new NoConditionalWrites(message, { cause });
  }
}

/** Creates the record. Returns false if another run has created it first. */
export async function createRecord({ bucket, url }: Destination, commit: Commit): Promise<boolean> {
  const { key, run } = commit;
  const bytes = Buffer.from(JSON.stringify(commit));
  const create = (): Promise<boolean> => createObject(bucket, key, bytes, { run });
  if (!(await create())) {
    // An attempt whose response was lost may have created it.
    return (await bucket.send("headObject", { Key: key })).Metadata?.["run"] === run;
  }
  // The record now exists, so a second conditional write must fail. This tests the server.
  if (await create()) {
    const message =
      `the server of ${url} ignores If-None-Match, so two runs that write it at the same time ` +
      "can mix their results; run one at a time";
    emitWarning("QUORATE_S3_UNCONDITIONAL", message, { output: url });
  }
  return true;
}

/**
 * Applies a record. It may be repeated, at any later time, and by several runs at once.
 * Returns false if an upload has expired, so that the commit can never be finished.
 */
export async function finishCommit(
  { bucket, prefix }: Destination,
  commit: Commit,
): Promise<boolean> {
  const remove = (key: string): Promise<unknown> =>
    bucket.send("deleteObject", { Key: key }).catch(ifNotFound);
  const complete = async (file: StagedFile): Promise<boolean> => {
    // An upload that is not found has either been completed before, or expired. Its object exists
    // only in the first case, and only until a later commit deletes it.
    const completing = completeUpload(bucket, file, file.etags).then(() => true, ifNotFound);
    return (await completing) ?? (await sizeOf(bucket, file.key)) !== undefined;
  };
  const success = prefix + SUCCESS_NAME;
  const markComplete = (): Promise<unknown> => putObject(bucket, success, EMPTY);
  await remove(success);
  const completed = await concurrently(commit.files, MAX_REQUESTS, complete);
  if (completed.includes(false)) {
    // A file is missing. If the record has not been emptied, its upload has expired.
    if ((await sizeOf(bucket, commit.key)) !== 0) return false;
    // Another run has finished this commit and replaced its result. This call has deleted the
    // `_SUCCESS` of that result, and restores it unless a further commit is in progress.
    if ((await lastRecord(bucket, prefix))?.bytes === 0) await markComplete();
    return true;
  }
  await concurrently(commit.stale, MAX_REQUESTS, remove);
  await markComplete();
  for (const { key, run } of [...commit.superseded, commit]) {
    await putObject(bucket, key, EMPTY, { Metadata: { run } });
  }
  return true;
}

export async function abortUploads(bucket: S3Bucket, uploads: readonly Upload[]): Promise<void> {
  await concurrently(uploads, MAX_REQUESTS, (each) => abortUpload(bucket, each).catch(ifNotFound));
}

async function sizeOf(bucket: S3Bucket, key: string): Promise<number | undefined> {
  const response = await bucket.send("headObject", { Key: key }).catch(ifNotFound);
  return response && Number(response.ContentLength);
}
