import { dirname, join, resolve } from "node:path";
import { filesBelow } from "../disk/files-below.ts";
import { rejectForeignFiles } from "../result/foreign-files.ts";
import { isHiddenFileName } from "@quorate/records/internal";
import { type Disk, writeSynced } from "../disk/disk.ts";
import { rejectUrl } from "../disk/local-path.ts";
import { systemDisk } from "../disk/system-disk.ts";
import { MapReduceError } from "../mapreduce-error.ts";
import { rejectNameCollision } from "./name-collisions.ts";
import { writing } from "./output-error.ts";
import {
  JOB_ID,
  jobMarkerName,
  outputNames,
  type OutputNames,
  SUCCESS_NAME,
} from "../result/output-names.ts";
import {
  finishReplacement,
  isOutputOf,
  recoverOutput,
  writeIntent,
} from "../result/recover-output.ts";

export interface CommitterOptions {
  /** The output directory, absolute or relative to the working directory. */
  readonly output: string;
  /**
   * A job ID that is unique among all jobs that ever write this output: 1 to 64 letters, digits,
   * `_` or `-`. A job that resumes after a crash must use the same ID.
   */
  readonly job: string;
  /**
   * Replaces an existing output instead of failing with `output-exists`.
   *
   * @default false
   */
  readonly overwrite?: boolean;
}

/** Replaceable dependencies of a committer. */
export interface CommitterDependencies {
  /** @default systemDisk */
  readonly disk?: Disk;
}

/** Identifies one attempt of a task. Each attempt has its own directory. */
export interface AttemptId {
  readonly task: number;
  readonly attempt: number;
}

/**
 * Commits the files of all tasks as one output, atomically. Attempts write to a staging directory
 * and never into the output, so concurrent attempts of a task cannot mix their files (SPARK-9899).
 * The caller of `commitTask` alone decides which attempt wins.
 *
 * A crash at any point leaves either the old output or the new one. A new output appears in one
 * rename. Replacing an output takes a durable intent file and two renames. After a crash between
 * the renames, the path does not exist until the next job that uses it calls `recoverOutput`.
 *
 * A killed job leaves the hidden directory `.<output>.<job>.new` next to the output. Nothing reads
 * it. It is removed by `abort` with the same job ID, or by the next `runJob` if `runJob` made it.
 *
 * All methods throw `output-failed` or `no-space` if the disk fails.
 */
export class OutputCommitter {
  readonly #disk: Disk;
  readonly #job: string;
  readonly #overwrite: boolean;
  readonly #names: OutputNames;
  readonly #staging: string;
  readonly #attempts: string;
  readonly #committed: string;

  constructor(
    { output, job, overwrite = false }: CommitterOptions,
    { disk = systemDisk }: CommitterDependencies = {},
  ) {
    rejectUrl("output", output, "invalid-job");
    if (!JOB_ID.test(job)) {
      throw new MapReduceError(
        "invalid-job",
        `job must be 1 to 64 letters, digits, _ or -, not ${JSON.stringify(job)}`,
      );
    }
    this.#disk = disk;
    this.#job = job;
    this.#overwrite = overwrite;
    this.#names = outputNames(resolve(output));
    this.#staging = this.#names.staging(job);
    this.#attempts = join(this.#staging, "_temporary");
    this.#committed = join(this.#staging, "_committed");
  }

  /** Whether this job has already committed the output, for example before a crash. */
  isCommitted(): boolean {
    const { output } = this.#names;
    return writing(`cannot inspect the output ${output}`, () => {
      recoverOutput(this.#disk, output);
      return isOutputOf(this.#disk, output, this.#job);
    });
  }

  /**
   * Completes any interrupted replacement and creates the staging directory. Calling it again for
   * the same job, even after a crash, preserves the tasks or the output already committed.
   *
   * @throws {MapReduceError} `output-exists`.
   */
  begin(): void {
    writing(`cannot prepare the output ${this.#names.output}`, () => {
      const { output, parent } = this.#names;
      this.#disk.makeDirectory(parent);
      recoverOutput(this.#disk, output);
      this.#checkAvailable();
      if (isOutputOf(this.#disk, output, this.#job)) return;
      this.#disk.makeDirectory(this.#attempts);
      this.#disk.makeDirectory(this.#committed);
      this.#disk.syncDirectory(this.#staging);
      this.#disk.syncDirectory(parent);
    });
  }

  /** Creates an empty directory for an attempt, replacing any earlier one with the same number. */
  makeAttemptDirectory(id: AttemptId): string {
    const directory = this.#attemptDirectory(id);
    writing(`cannot create ${directory}`, () => {
      this.#disk.remove(directory);
      this.#disk.makeDirectory(directory);
    });
    return directory;
  }

  /** Removes the files of an attempt that failed or lost to another attempt. */
  dropAttempt(id: AttemptId): void {
    const directory = this.#attemptDirectory(id);
    writing(`cannot remove ${directory}`, () => this.#disk.remove(directory));
  }

  /**
   * Durably commits an attempt whose writers are closed. If the task already has a committed
   * attempt, removes this one and returns false.
   */
  commitTask(id: AttemptId): boolean {
    const committed = join(this.#committed, String(id.task));
    return writing(`cannot commit task ${id.task}`, () => {
      if (this.#disk.exists(committed)) {
        this.dropAttempt(id);
        return false;
      }
      const attempt = this.#attemptDirectory(id);
      this.#syncDirectories(attempt);
      this.#disk.rename(attempt, committed);
      this.#disk.syncDirectory(this.#committed);
      return true;
    });
  }

  /**
   * Atomically and durably publishes the output of tasks 0 to `tasks - 1`. After a crash, calling
   * it again resumes the commit.
   *
   * @throws {MapReduceError} `output-exists` if the output was created after `begin`.
   */
  commitJob(tasks: number): void {
    writing(`cannot commit the output ${this.#names.output}`, () => {
      const { output, parent } = this.#names;
      if (this.isCommitted()) return this.#disk.syncDirectory(parent);
      this.#checkAvailable();
      this.#gather(tasks);
      if (this.#disk.exists(output)) {
        writeIntent(this.#disk, this.#names, this.#job);
        finishReplacement(this.#disk, this.#names, this.#job);
      } else {
        this.#disk.rename(this.#staging, output);
        this.#disk.syncDirectory(parent);
      }
    });
  }

  /**
   * Removes everything that the job wrote and leaves the previous output intact. If the commit has
   * already passed its commit point, completes it instead.
   */
  abort(): void {
    writing(`cannot remove ${this.#staging}`, () => {
      recoverOutput(this.#disk, this.#names.output);
      this.#disk.remove(this.#names.draft(this.#job));
      this.#disk.remove(this.#staging);
    });
  }

  #attemptDirectory({ task, attempt }: AttemptId): string {
    return join(this.#attempts, `${task}-${attempt}`);
  }

  #checkAvailable(): void {
    const { output } = this.#names;
    if (!this.#disk.exists(output) || isOutputOf(this.#disk, output, this.#job)) return;
    if (this.#disk.isMountPoint?.(output)) {
      throw new MapReduceError(
        "output-exists",
        `${output} is a mounted volume, which cannot be replaced atomically; use a directory in it, such as ${join(output, "result")}`,
      );
    }
    if (!this.#overwrite) {
      throw new MapReduceError(
        "output-exists",
        `${output} already exists; choose another directory, or set overwrite`,
      );
    }
    const isEmpty = this.#disk.isDirectory(output) && this.#disk.list(output).length === 0;
    if (isEmpty) return;
    if (this.#disk.exists(join(output, SUCCESS_NAME))) {
      return rejectForeignFiles(output, filesBelow(this.#disk, output));
    }
    throw new MapReduceError(
      "output-exists",
      `cannot overwrite ${output}: it has no ${SUCCESS_NAME} file, so it is not the output of a job`,
    );
  }

  /**
   * Moves the parts of all tasks to the top of the staging directory, which becomes the output.
   * `_SUCCESS` is written only after the moves are durable, so a resumed commit that finds it skips
   * them: the tasks' directories may already have been removed.
   */
  #gather(tasks: number): void {
    if (!this.#disk.exists(join(this.#staging, SUCCESS_NAME))) {
      const directories = new Set([this.#staging]);
      for (let task = 0; task < tasks; task += 1) this.#moveParts(task, directories);
      // Polars rejects a directory of Parquet files unless all its other files are empty.
      const isParquet = hasParquetFiles(this.#disk, this.#staging);
      if (isParquet) this.#writeMarker(jobMarkerName(this.#job), "");
      this.#syncDirectories(this.#staging);
      const text = isParquet ? "" : `${JSON.stringify({ job: this.#job, tasks })}\n`;
      this.#writeMarker(SUCCESS_NAME, text);
    }
    this.#disk.remove(this.#attempts);
    this.#disk.remove(this.#committed);
    this.#disk.syncDirectory(this.#staging);
  }

  #moveParts(task: number, directories: Set<string>): void {
    const directory = join(this.#committed, String(task));
    if (!this.#disk.exists(directory)) {
      throw new MapReduceError("output-failed", `task ${task} has no committed attempt`);
    }
    for (const file of filesBelow(this.#disk, directory)) {
      const part = join(this.#staging, file);
      rejectNameCollision(this.#disk, dirname(part), directories);
      this.#disk.makeDirectory(dirname(part));
      this.#disk.rename(join(directory, file), part);
    }
  }

  /**
   * Writes the marker under a temporary name first, because recovery trusts any marker it finds.
   */
  #writeMarker(name: string, text: string): void {
    const temporary = join(this.#attempts, name);
    this.#disk.remove(temporary);
    writeSynced(this.#disk, temporary, text);
    this.#disk.rename(temporary, join(this.#staging, name));
    this.#disk.syncDirectory(this.#staging);
  }

  #syncDirectories(directory: string): void {
    for (const name of this.#disk.list(directory)) {
      const path = join(directory, name);
      if (path === this.#attempts || path === this.#committed) continue;
      if (this.#disk.isDirectory(path)) this.#syncDirectories(path);
    }
    this.#disk.syncDirectory(directory);
  }
}

function hasParquetFiles(disk: Disk, directory: string): boolean {
  return disk.list(directory).some((name) => {
    if (isHiddenFileName(name)) return false;
    const path = join(directory, name);
    return name.includes("=") && disk.isDirectory(path)
      ? hasParquetFiles(disk, path)
      : name.endsWith(".parquet");
  });
}
