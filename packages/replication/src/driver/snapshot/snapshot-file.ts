import { crc32 } from "node:zlib";
import { ENCRYPTED_HEAD_BYTES, rejectEncrypted } from "@quorate/runtime/internal";
import { type File, FileSystemError } from "@quorate/runtime";
import { ReplicationError } from "../../replication-error.ts";

const MAGIC = new TextEncoder().encode("QRSNAP01");
/**
 * Magic number of a file whose header holds the membership: length and CRC-32 (little-endian), then
 * bytes.
 */
const MAGIC_WITH_MEMBERS = new TextEncoder().encode("QRSNAP02");
const MEMBERS_HEAD_BYTES = 8;
/** The footer holds the body's length (64-bit float) and CRC-32, little-endian. */
const FOOTER_BYTES = 12;
const READ_BYTES = 256 * 1024;
/** Number of prefixes of a partly received body that are offered for resuming. */
const OFFERED_PREFIXES = 8;

/** The length and checksum of a snapshot's body, or of a prefix of it. */
export interface SnapshotSummary {
  readonly bodyBytes: number;
  readonly checksum: number;
}

/** The empty prefix. */
export const NO_BYTES: SnapshotSummary = { bodyBytes: 0, checksum: 0 };

/** A snapshot file: a magic number, the membership if it has changed, the body and a footer. */
export class SnapshotFile {
  readonly #path: string;
  readonly #file: File;
  readonly summary: SnapshotSummary;
  /**
   * The membership at the snapshot's position, encoded by the algorithm. Undefined for the initial
   * one.
   */
  readonly members: Uint8Array | undefined;
  #verified: Promise<void> | undefined;

  private constructor(
    path: string,
    file: File,
    summary: SnapshotSummary,
    members: Uint8Array | undefined,
  ) {
    this.#path = path;
    this.#file = file;
    this.summary = summary;
    this.members = members;
  }

  /**
   * Writes `chunks` after the existing prefix `after`, then writes the footer and syncs the file.
   */
  static async write(
    file: File,
    chunks: AsyncIterable<Uint8Array>,
    members?: Uint8Array,
    after: SnapshotSummary = NO_BYTES,
  ): Promise<void> {
    const head = headOf(members);
    if (after.bodyBytes === 0) await file.write(head, 0);
    let at = head.length + after.bodyBytes;
    let { checksum } = after;
    for await (const chunk of chunks) {
      if (chunk.length === 0) continue;
      await file.write(chunk, at);
      at += chunk.length;
      checksum = crc32(chunk, checksum);
    }
    const footer = new DataView(new ArrayBuffer(FOOTER_BYTES));
    footer.setFloat64(0, at - head.length, true);
    footer.setUint32(8, checksum, true);
    await file.write(new Uint8Array(footer.buffer), at);
    await file.sync();
  }

  static async open(path: string, file: File): Promise<SnapshotFile> {
    const head = new Uint8Array(Math.max(MAGIC.length, ENCRYPTED_HEAD_BYTES));
    await file.read(head, 0);
    const magic = head.subarray(0, MAGIC.length);
    const members = isSame(magic, MAGIC_WITH_MEMBERS) ? await readMembers(file) : undefined;
    const footer = new Uint8Array(FOOTER_BYTES);
    const bodyBytes = (await file.size()) - headBytes(members) - FOOTER_BYTES;
    await file.read(footer, Math.max(0, headBytes(members) + bodyBytes));
    const view = new DataView(footer.buffer);
    const isWhole = view.getFloat64(0, true) === bodyBytes && (members || isSame(magic, MAGIC));
    if (!isWhole) {
      await file.close();
      rejectEncrypted(path, head);
      throw new ReplicationError(
        "damaged",
        `${path} is not a complete snapshot: its header or footer is invalid`,
      );
    }
    const summary = { bodyBytes, checksum: view.getUint32(8, true) };
    return new SnapshotFile(path, file, summary, members);
  }

  /**
   * Summarizes increasingly long prefixes of an incomplete body whose full length is `bodyBytes`.
   * There are several because a crash may have corrupted the last bytes written.
   */
  static async prefixes(
    file: File,
    members: Uint8Array | undefined,
    bodyBytes: number,
  ): Promise<readonly SnapshotSummary[]> {
    const head = headOf(members);
    const found = new Uint8Array(head.length);
    await file.read(found, 0);
    if (!isSame(found, head)) return [];
    const presentBytes = Math.min(bodyBytes, (await file.size()) - head.length);
    const prefixes: SnapshotSummary[] = [];
    let last = NO_BYTES;
    for (let part = 1; part <= OFFERED_PREFIXES; part++) {
      last = await extendPrefix(
        file,
        head.length,
        last,
        Math.floor((presentBytes * part) / OFFERED_PREFIXES),
      );
      prefixes.push(last);
    }
    return prefixes;
  }

  /** Returns the longest of `prefixes`, given in increasing length, that matches this body. */
  async longestOf(prefixes: readonly SnapshotSummary[]): Promise<SnapshotSummary> {
    let shared = NO_BYTES;
    for (const prefix of prefixes) {
      const own = await extendPrefix(this.#file, headBytes(this.members), shared, prefix.bodyBytes);
      if (own.checksum !== prefix.checksum) break;
      shared = own;
    }
    return shared;
  }

  /**
   * Yields the body after the prefix `after`. A checksum mismatch throws `damaged` only at the end,
   * so the bytes must not be used before then.
   */
  async *read(after: SnapshotSummary = NO_BYTES): AsyncIterable<Uint8Array> {
    const { bodyBytes, checksum } = this.summary;
    const chunks = chunksOf(this.#file, headBytes(this.members), after.bodyBytes, bodyBytes);
    yield* verified(chunks, checksum, this.#path, after.checksum);
  }

  /**
   * Verifies the body's checksum. Only the first call reads the file.
   *
   * @throws {ReplicationError} `damaged`.
   */
  verify(): Promise<void> {
    this.#verified ??= (async () => {
      for await (const _ of this.read());
    })();
    return this.#verified;
  }

  /**
   * Verifies the body, passes it to `restore` and closes the file. Verifying first ensures that a
   * state machine never receives corrupt bytes.
   *
   * @throws {ReplicationError} `damaged`.
   */
  async giveTo(restore: (chunks: AsyncIterable<Uint8Array>) => Promise<void>): Promise<void> {
    try {
      await this.verify();
      await restore(this.read());
    } finally {
      await this.close();
    }
  }

  close(): Promise<void> {
    return this.#file.close();
  }
}

/** Yields bytes `from` to `to` of the body at offset `bodyAt`, or fewer if the file ends first. */
async function* chunksOf(
  file: File,
  bodyAt: number,
  from: number,
  to: number,
): AsyncIterable<Uint8Array> {
  for (let at = from; at < to;) {
    const chunk = new Uint8Array(Math.min(READ_BYTES, to - at));
    const count = await file.read(chunk, bodyAt + at).catch(rethrowTranslated);
    if (count === 0) return;
    yield chunk.subarray(0, count);
    at += count;
  }
}

/** Extends the prefix `known` to a length of `bodyBytes`. */
async function extendPrefix(
  file: File,
  bodyAt: number,
  known: SnapshotSummary,
  bodyBytes: number,
): Promise<SnapshotSummary> {
  let { checksum } = known;
  for await (const chunk of chunksOf(file, bodyAt, known.bodyBytes, bodyBytes)) {
    checksum = crc32(chunk, checksum);
  }
  return { bodyBytes, checksum };
}

function headBytes(members: Uint8Array | undefined): number {
  return MAGIC.length + (members ? MEMBERS_HEAD_BYTES + members.length : 0);
}

function headOf(members: Uint8Array | undefined): Uint8Array {
  if (!members) return MAGIC;
  const head = new Uint8Array(headBytes(members));
  head.set(MAGIC_WITH_MEMBERS);
  const view = new DataView(head.buffer, MAGIC.length);
  view.setUint32(0, members.length, true);
  view.setUint32(4, crc32(members), true);
  head.set(members, MAGIC.length + MEMBERS_HEAD_BYTES);
  return head;
}

/** Returns undefined if the membership is corrupt. */
async function readMembers(file: File): Promise<Uint8Array | undefined> {
  const view = new DataView(new ArrayBuffer(MEMBERS_HEAD_BYTES));
  await file.read(new Uint8Array(view.buffer), MAGIC.length);
  const length = view.getUint32(0, true);
  if (length > (await file.size())) return undefined;
  const members = new Uint8Array(length);
  await file.read(members, MAGIC.length + MEMBERS_HEAD_BYTES);
  return crc32(members) === view.getUint32(4, true) ? members : undefined;
}

function isSame(bytes: Uint8Array, others: Uint8Array): boolean {
  return bytes.every((byte, at) => byte === others[at]);
}

/**
 * Yields `chunks`, then throws `damaged` unless their CRC-32 equals `checksum`. `before` is the
 * CRC-32 of any bytes that preceded them.
 */
export async function* verified(
  chunks: AsyncIterable<Uint8Array>,
  checksum: number,
  source: string,
  before: number = 0,
): AsyncIterable<Uint8Array> {
  let found = before;
  for await (const chunk of chunks) {
    found = crc32(chunk, found);
    yield chunk;
  }
  if (found === checksum) return;
  throw new ReplicationError("damaged", `the snapshot from ${source} does not match its checksum`);
}

/**
 * Rethrows an error. Corruption found by the file system, such as an encrypting one, becomes
 * `damaged`.
 */
export function rethrowTranslated(error: unknown): never {
  if (!(error instanceof FileSystemError && error.code === "damaged")) throw error;
  throw new ReplicationError("damaged", error.message, { cause: error });
}
