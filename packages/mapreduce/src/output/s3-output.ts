import { existsSync } from "node:fs";
import { join } from "node:path";
import { is, messageOf, type OptionRules } from "@quorate/runtime/options/internal";
import { ifNotFound, keyOf, type Upload } from "@quorate/runtime/s3/internal";
import { checkAborted } from "../check-aborted.ts";
import { MapReduceError, validate } from "../mapreduce-error.ts";
import { bucketNamed, s3PathOf } from "../s3/buckets.ts";
import {
  abortUploads,
  type Commit,
  createObject,
  createRecord,
  type Destination,
  finishCommit,
  NoConditionalWrites,
  planCommit,
} from "../s3/commit.ts";
import { newRunId, PROBE_NAME } from "../s3/object-names.ts";
import { stageFiles } from "../s3/stage-files.ts";
import { SUCCESS_NAME } from "../result/output-names.ts";

/** Options for {@link copyToS3}. */
export interface S3OutputOptions {
  /**
   * Replaces an earlier result.
   *
   * @default false
   */
  readonly overwrite?: boolean | undefined;
  /** Cancels the upload. A commit that has begun is still finished. */
  readonly signal?: AbortSignal | undefined;
}

const RULES: OptionRules<S3OutputOptions> = { overwrite: is.boolean, signal: is.abortSignal };
/** A run gives up when this many others have committed ahead of it. */
const MAX_LOST_RACES = 20;
/** The time for removing the parts of a failed run. The bucket's lifecycle rule removes the rest. */
const CLEANUP_TIMEOUT_MS = 5_000;

/**
 * Finishes an interrupted commit to `output`, and checks that a result may be written there.
 *
 * @throws {MapReduceError} The errors of {@link copyToS3}.
 */
export async function requireS3Output(output: string, options: S3OutputOptions): Promise<void> {
  const to = destinationOf(output, options);
  try {
    await planCommit(to);
    await deleteProbe(to);
    // This tests the permission to write, and that the server accepts the condition of a commit.
    await createObject(to.bucket, to.prefix + PROBE_NAME);
    await deleteProbe(to);
  } catch (cause) {
    checkAborted(options.signal);
    throw outputError(to, cause);
  }
}

/**
 * Uploads the local result of a job to `s3://BUCKET/PREFIX` and commits it. Each file's name gets
 * the ID of this run. `runJob` does this automatically for such an output.
 *
 * @throws {MapReduceError} `invalid-job`, `output-exists`, `output-failed` or `aborted`.
 * @example
 * ```ts
 * import { copyToS3 } from "@quorate/mapreduce";
 *
 * await copyToS3("/shared/daily", "s3://results/daily", { overwrite: true });
 * ```
 */
export async function copyToS3(
  directory: string,
  output: string,
  options?: S3OutputOptions,
): Promise<void> {
  validate.argument("directory", directory, is.nonEmptyString);
  validate.argument("output", output, is.string);
  const { overwrite, signal } = validate.options("copyToS3", options, RULES);
  const to = destinationOf(output, { overwrite, signal });
  if (!existsSync(join(directory, SUCCESS_NAME))) {
    const message = `${directory} has no ${SUCCESS_NAME} file, so it is not the complete output of a job`;
    throw new MapReduceError("invalid-job", message);
  }
  // The commit ignores `signal`, because stopping halfway would leave the output unreadable.
  const committing = { ...to, bucket: to.bucket.until(undefined) };
  const run = newRunId();
  const started: Upload[] = [];
  /** Set while the record exists or may exist. Its uploads must then be kept. */
  let commit: Commit | undefined;
  try {
    await deleteProbe(to);
    const files = await stageFiles(directory, { ...to, run, started });
    for (let lost = 0; !commit; lost++) {
      if (lost === MAX_LOST_RACES) throw new Error(`${lost} other runs committed first`);
      commit = { format: 1, run, files, ...(await planCommit(to)) };
      if (!(await createRecord(committing, commit))) commit = undefined;
    }
    if (!(await finishCommit(committing, commit))) throw new Error("an upload has expired");
  } catch (cause) {
    if (commit && !(cause instanceof NoConditionalWrites)) {
      throw outputError(
        to,
        cause,
        "; the commit may be unfinished, so run the job again with overwrite",
      );
    }
    const cleaning = to.bucket.until(AbortSignal.timeout(CLEANUP_TIMEOUT_MS));
    await abortUploads(cleaning, started).catch(() => {});
    checkAborted(signal);
    throw outputError(to, cause);
  }
}

/** Also tests the permission to delete, without which a commit could start but never finish. */
async function deleteProbe({ bucket, prefix }: Destination): Promise<void> {
  await bucket.send("deleteObject", { Key: prefix + PROBE_NAME }).catch(ifNotFound);
}

function destinationOf(
  output: string,
  { overwrite = false, signal }: S3OutputOptions,
): Destination {
  const { bucket: name, key } = s3PathOf(output) ?? { bucket: "", key: "" };
  const path = key.replace(/\/+$/, "");
  try {
    if (path === "")
      throw new Error("it must be a directory in a bucket, as in s3://results/daily");
    const bucket = bucketNamed(name, signal);
    // Called only to validate the key.
    keyOf(`${path}/`, SUCCESS_NAME);
    return { bucket, url: `s3://${name}/${path}`, prefix: `${path}/`, overwrite };
  } catch (cause) {
    // The message omits the URL, which may hold a secret.
    throw new MapReduceError("invalid-job", `cannot use the output: ${messageOf(cause)}`, {
      cause,
    });
  }
}

function outputError({ url }: Destination, cause: unknown, note = ""): MapReduceError {
  if (cause instanceof MapReduceError) return cause;
  const message = `cannot write ${url}: ${messageOf(cause)}${note}`;
  return new MapReduceError("output-failed", message, { cause });
}
