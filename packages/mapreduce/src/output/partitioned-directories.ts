import { join, sep } from "node:path";
import { is, type OptionRules } from "@quorate/runtime/options/internal";
import { MapReduceError, validate } from "../mapreduce-error.ts";
import { rejectNameCollision } from "./name-collisions.ts";
import { writing } from "./output-error.ts";
import type { Output, PartTarget, RecordWriter } from "./output.ts";
import { unwritable } from "./text-files.ts";

/** The fields that select a record's directory, outermost first. */
export type PartitionFields = Readonly<Record<string, string | number | boolean | null>>;

export interface PartitionedOptions {
  /**
   * Maximum number of files per task that have their own descriptor and a full buffer, at least 1.
   * Beyond it, the files of a built-in output share 16 MiB of buffers. A custom output's least
   * recently used file is closed instead, and later records for its directory go to a new file such
   * as `part-00000-0001`.
   *
   * @default 64
   */
  readonly maxOpenFiles?: number;
}

/** The name that Hive and Spark use for a null or empty value. */
const NO_VALUE = "__HIVE_DEFAULT_PARTITION__";
const ESCAPED =
  process.platform === "win32" ? /[\p{Cc}"#%'*/:=?\\{[\]^<>|]/gu : /[\p{Cc}"#%'*/:=?\\{[\]^]/gu;

/** The memory that a task's files share if there are more than `maxOpenFiles`. */
const SHARED_BUFFER_BYTES = 16 * 2 ** 20;
/** Limits the unfinished files of a task, each of which has some state besides its buffer. */
const MAX_UNFINISHED_FILES = 16_384;

const RULES: OptionRules<PartitionedOptions> = { maxOpenFiles: is.integer({ min: 1 }) };

/**
 * Writes records to Hive-style partition directories such as `district=4/part-00000`. Characters
 * that are special in paths are percent-encoded (`%2F`).
 *
 * @param by Returns the partition fields of a record.
 * @param output Writes the files within each directory.
 */
export function partitionedDirectories<R>(
  by: (record: R) => PartitionFields,
  output: Output<R>,
  options: PartitionedOptions = {},
): Output<R> {
  const { maxOpenFiles = 64 } = validate.options("partitionedDirectories", options, RULES);
  if (typeof by !== "function" || typeof output?.open !== "function") {
    const example = "partitionedDirectories((order) => ({ day: order.day }), jsonLinesFiles())";
    const message = `partitionedDirectories takes a function that returns fields, and an output: ${example}`;
    throw new MapReduceError("invalid-job", message);
  }
  return { open: (target) => new PartitionsWriter(by, output, target, maxOpenFiles) };
}

class PartitionsWriter<R> implements RecordWriter<R> {
  readonly #by: (record: R) => PartitionFields;
  readonly #output: Output<R>;
  readonly #target: PartTarget;
  readonly #maxOpenFiles: number;
  /** Open writers by directory, least recently used first. */
  readonly #open = new Map<string, RecordWriter<R>>();
  /** Number of files created in each directory. */
  readonly #pieces = new Map<string, number>();
  readonly #directories: Set<string>;
  #closedBytes = 0;
  /** The total `heldBytes` of the open writers. */
  #heldBytes = 0;
  #lastName = "";
  #last: RecordWriter<R> | undefined;

  constructor(
    by: (record: R) => PartitionFields,
    output: Output<R>,
    target: PartTarget,
    maxOpenFiles: number,
  ) {
    this.#by = by;
    this.#output = output;
    this.#target = target;
    this.#directories = new Set([join(target.folder, ".")]);
    this.#maxOpenFiles = maxOpenFiles;
  }

  get bytes(): number {
    let bytes = this.#closedBytes;
    for (const writer of this.#open.values()) bytes += writer.bytes;
    return bytes;
  }

  write(record: R): void {
    const name = directoryName(this.#by(record));
    if (name !== this.#lastName || !this.#last) {
      this.#last = this.#writerOf(name);
      this.#lastName = name;
    }
    const buffer = this.#last.releasable;
    const before = buffer?.heldBytes ?? 0;
    this.#last.write(record);
    this.#heldBytes += (buffer?.heldBytes ?? 0) - before;
    if (this.#heldBytes > SHARED_BUFFER_BYTES && this.#open.size > this.#maxOpenFiles) {
      this.#releaseLargestBuffers();
    }
  }

  close(): void {
    for (const name of Array.from(this.#open.keys())) this.#close(name);
  }

  abandon(): void {
    for (const writer of this.#open.values()) writer.abandon();
    this.#open.clear();
  }

  #writerOf(name: string): RecordWriter<R> {
    let writer = this.#open.get(name);
    if (writer) {
      this.#open.delete(name);
    } else {
      const [oldest] = this.#open;
      const limit = Math.max(this.#maxOpenFiles, oldest?.[1].releasable ? MAX_UNFINISHED_FILES : 0);
      if (oldest && this.#open.size >= limit) this.#close(oldest[0]);
      writer = this.#openFile(name);
      this.#heldBytes += writer.releasable?.heldBytes ?? 0;
    }
    this.#open.set(name, writer);
    return writer;
  }

  /** Frees half of the shared memory, in as few and as large writes as possible. */
  #releaseLargestBuffers(): void {
    const buffers = [...this.#open.values()].flatMap(({ releasable }) => releasable ?? []);
    for (const buffer of buffers.sort((left, right) => right.heldBytes - left.heldBytes)) {
      if (this.#heldBytes <= SHARED_BUFFER_BYTES / 2) return;
      this.#heldBytes -= buffer.heldBytes;
      buffer.release();
    }
  }

  #openFile(name: string): RecordWriter<R> {
    const { disk } = this.#target;
    const directory = join(this.#target.folder, name);
    const piece = this.#pieces.get(name) ?? 0;
    if (piece === 0) {
      writing(`cannot create ${directory}`, () => {
        rejectNameCollision(disk, directory, this.#directories);
        disk.makeDirectory(directory);
      });
    }
    this.#pieces.set(name, piece + 1);
    const closesBetweenWrites = this.#open.size >= this.#maxOpenFiles;
    return this.#output.open({ ...this.#target, folder: directory, piece, closesBetweenWrites });
  }

  /** Removes the writer only after it has closed, so that `abandon` still finds one that failed. */
  #close(name: string): void {
    const writer = this.#open.get(name);
    this.#heldBytes -= writer?.releasable?.heldBytes ?? 0;
    writer?.close();
    this.#closedBytes += writer?.bytes ?? 0;
    this.#open.delete(name);
    if (writer === this.#last) this.#last = undefined;
  }
}

function directoryName(fields: PartitionFields): string {
  const entries = typeof fields === "object" && fields !== null ? Object.entries(fields) : [];
  if (entries.length === 0) {
    throw unwritable("partitionedDirectories needs an object with at least one field", fields);
  }
  return entries.map(([field, value]) => `${escaped(field)}=${valueName(field, value)}`).join("/");
}

/** Returns the partition fields in the path of a directory, outermost first. */
export function parsePartitions(directory: string): ReadonlyMap<string, string | null> {
  const fields = new Map<string, string | null>();
  for (const name of directory.replaceAll(sep, "/").split("/")) {
    const [, field, value = ""] = /^([^=]+)=([^=]*)$/.exec(name) ?? [];
    if (field) fields.set(unescaped(field), value === NO_VALUE ? null : unescaped(value));
  }
  return fields;
}

/** A `%` that starts no escape sequence is literal. */
function unescaped(text: string): string {
  try {
    return text.replace(/(%[\da-f]{2})+/gi, (sequence) => decodeURIComponent(sequence));
  } catch (cause) {
    const message = `the partition ${text} is not percent-encoded UTF-8; rename its directory`;
    throw new MapReduceError("invalid-input", message, { cause });
  }
}

function valueName(field: string, value: PartitionFields[string] | undefined): string {
  if (value === null || value === undefined || value === "") return NO_VALUE;
  if (typeof value === "object" || typeof value === "function") {
    throw unwritable(`partition field "${field}" must be a string, a number or a boolean`, value);
  }
  return escaped(String(value));
}

/** Escapes only ASCII, as Hive does. Readers disagree on what a higher code means. */
function escaped(text: string): string {
  return text.replace(ESCAPED, (character) => {
    const code = character.charCodeAt(0);
    return code > 0x7f ? character : `%${code.toString(16).toUpperCase().padStart(2, "0")}`;
  });
}
