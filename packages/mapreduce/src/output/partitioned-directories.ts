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
   * Maximum number of files that one task holds open, at least 1. At the limit, the least recently
   * used file is closed, and later records for its directory go to a new file such as
   * `part-00000-0001`.
   *
   * @default 64
   */
  readonly maxOpenFiles?: number;
}

/** The name that Hive and Spark use for a null or empty value. */
const NO_VALUE = "__HIVE_DEFAULT_PARTITION__";
const ESCAPED =
  process.platform === "win32" ? /[\p{Cc}"#%'*/:=?\\{[\]^<>|]/gu : /[\p{Cc}"#%'*/:=?\\{[\]^]/gu;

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
    this.#last.write(record);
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
      const [oldest] = this.#open.keys();
      if (oldest !== undefined && this.#open.size >= this.#maxOpenFiles) this.#close(oldest);
      writer = this.#openFile(name);
    }
    this.#open.set(name, writer);
    return writer;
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
    return this.#output.open({ ...this.#target, folder: directory, piece });
  }

  /** Removes the writer only after it has closed, so that `abandon` still finds one that failed. */
  #close(name: string): void {
    const writer = this.#open.get(name);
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
