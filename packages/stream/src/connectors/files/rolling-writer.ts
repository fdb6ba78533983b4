import { BYTE_ORDER_MARK } from "@quorate/records";
import type { Clock, File, FileSystem } from "@quorate/runtime";
import type { Rule } from "@quorate/runtime/options/internal";
import type { SinkWriter } from "../../graph/connector.ts";
import { validate } from "../../base/stream-error.ts";
import { encodeAll, unlessStringOrBytes } from "../shared/encoding.ts";
import type { FilesSinkOptions } from "./files-sink.ts";
import { runOfCheckpoint } from "./output-names.ts";
import type { RolledFiles, WrittenFile } from "./rolled-files.ts";

type Settings<T> = FilesSinkOptions<T, string | Uint8Array | PromiseLike<string | Uint8Array>> &
  Required<Pick<FilesSinkOptions<T>, "directory" | "rollBytes" | "rollAfterMs" | "maxOpenFiles">>;

/** The parts that make a writer's file names unique. */
interface WriterIdentity {
  readonly id: string;
  readonly subtask: number;
  readonly run: string;
}

/** A file whose final name is not known yet, because that includes the checkpoint's ID. */
interface HiddenFile {
  readonly bucket: string;
  readonly number: number;
  readonly hidden: string;
  bytes: number;
}

interface OpenFile extends HiddenFile {
  readonly file: File;
  readonly openedAtMs: number;
}

/** On Windows, a colon would name an alternate data stream, which readers of the file never see. */
const FORBIDDEN = process.platform === "win32" ? '/\\<>:"|?*'.split("") : ["/"];
const BUCKET: Rule = {
  expected: `a string that does not start with a dot or contain ${FORBIDDEN.join(" ")}`,
  accepts: (value) =>
    typeof value === "string" &&
    !value.startsWith(".") &&
    !FORBIDDEN.some((character) => value.includes(character)),
};

/** Writes the hidden files of one subtask: one file per bucket, replaced at each checkpoint. */
export class RollingWriter<T> implements SinkWriter<T> {
  readonly #fileSystem: FileSystem;
  readonly #clock: Clock;
  readonly #files: RolledFiles;
  readonly #options: Settings<T>;
  readonly #identity: WriterIdentity;
  /** The open file of each bucket, least recently written first. */
  readonly #open = new Map<string, OpenFile>();
  #written: HiddenFile[] = [];
  #number = 0;

  constructor(
    dependencies: { readonly fileSystem: FileSystem; readonly clock: Clock },
    files: RolledFiles,
    options: Settings<T>,
    identity: WriterIdentity,
  ) {
    this.#fileSystem = dependencies.fileSystem;
    this.#clock = dependencies.clock;
    this.#files = files;
    this.#options = options;
    this.#identity = identity;
  }

  async write(records: readonly T[]): Promise<void> {
    const { encode, bucketOf = () => "part" } = this.#options;
    const byBucket = new Map<string, (string | Uint8Array)[]>();
    const buckets = records.map((record) => bucketOf(record));
    const chunks = await encodeAll(records, encode, unlessStringOrBytes);
    for (const [at, chunk] of chunks.entries()) {
      const bucket = buckets[at]!;
      const encoded = byBucket.get(bucket);
      if (encoded) encoded.push(chunk);
      else byBucket.set(bucket, [chunk]);
    }
    for (const [bucket, encoded] of byBucket) await this.#append(bucket, bytesOf(encoded));
  }

  /** Resolves when all files are durable under their hidden names. */
  async prepare(checkpointId: number): Promise<readonly WrittenFile[] | undefined> {
    for (const bucket of Array.from(this.#open.keys())) await this.#roll(bucket);
    const written = this.#written;
    this.#written = [];
    if (written.length === 0) return undefined;
    await this.#fileSystem.syncDirectory(this.#options.directory);
    const run = runOfCheckpoint(this.#identity.run, checkpointId);
    return written.map(({ bucket, number, hidden, bytes }) => {
      return { name: this.#nameOf(bucket, run, number), hidden, bytes };
    });
  }

  async commit(transaction: unknown): Promise<void> {
    await this.#files.commit(transaction as readonly WrittenFile[]);
  }

  /** Leaves the hidden files for `recover`, because a checkpoint may refer to them. */
  async close(): Promise<void> {
    for (const { file } of this.#open.values()) await file.close();
    this.#open.clear();
  }

  async #append(bucket: string, bytes: Uint8Array): Promise<void> {
    const open = await this.#fileOf(bucket);
    await append(open, bytes);
    if (open.bytes >= this.#options.rollBytes) await this.#roll(bucket);
  }

  async #fileOf(bucket: string): Promise<OpenFile> {
    const known = this.#open.get(bucket);
    const nowMs = this.#clock.now();
    if (known && nowMs - known.openedAtMs >= this.#options.rollAfterMs) await this.#roll(bucket);
    else if (known) {
      this.#open.delete(bucket);
      this.#open.set(bucket, known);
      return known;
    }
    if (this.#open.size >= this.#options.maxOpenFiles) {
      await this.#roll([...this.#open.keys()][0] as string);
    }
    validate.argument("the result of bucketOf", bucket, BUCKET);
    const { id, run } = this.#identity;
    const number = this.#number++;
    const hidden = this.#files.hidden(id, this.#nameOf(bucket, run, number));
    const file = await this.#fileSystem.open(this.#files.path(hidden), { create: "new" });
    const open = { bucket, number, hidden, file, openedAtMs: nowMs, bytes: 0 };
    this.#open.set(bucket, open);
    const { header, byteOrderMark } = this.#options;
    if (byteOrderMark) await append(open, Buffer.from(BYTE_ORDER_MARK));
    if (header !== undefined) await append(open, Buffer.from(`${header}\n`));
    return open;
  }

  /** Makes the bucket's file durable and closes it. */
  async #roll(bucket: string): Promise<void> {
    const { file, number, hidden, bytes } = this.#open.get(bucket) as OpenFile;
    await file.sync();
    await file.close();
    this.#open.delete(bucket);
    this.#written.push({ bucket, number, hidden, bytes });
  }

  #nameOf(bucket: string, run: string, number: number): string {
    return `${bucket}-${run}-${this.#identity.subtask}-${number}${this.#options.suffix ?? ""}`;
  }
}

async function append(open: OpenFile, bytes: Uint8Array): Promise<void> {
  await open.file.write(bytes, open.bytes);
  open.bytes += bytes.length;
}

/** Joins encoded records. If all are strings, as is usual, they are converted in one call. */
function bytesOf(encoded: readonly (string | Uint8Array)[]): Uint8Array {
  if (encoded.every((one) => typeof one === "string"))
    return Buffer.from(`${encoded.join("\n")}\n`);
  return Buffer.concat(
    encoded.map((one) => (typeof one === "string" ? Buffer.from(`${one}\n`) : one)),
  );
}
