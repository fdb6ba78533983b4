import { type Clock, type File, type FileSystem, FileSystemError } from "@quorate/runtime";
import { ifExists, rejectEncrypted } from "@quorate/runtime/internal";
import { FRAME_BYTES, framedLength, intactPrefix, PACKET_CHUNKS } from "../chunks.ts";
import { uploadOf } from "../core/entries.ts";
import type { Packet, ReplicaId } from "../node-protocol.ts";
import { markEncryption } from "./encryption-marker.ts";

/** A replica that is being written. */
interface Receiving {
  readonly file: File;
  position: number;
  lastPacketAtMs: number;
  /** Settles when all packets received so far are written. */
  written: Promise<void>;
  /** Settles when those writes and all syncs requested so far have finished. */
  synced: Promise<void>;
}

/**
 * The result of verifying a replica. `corrupt` includes missing and incomplete files. `unreadable`
 * means that the file cannot be opened, for example without its encryption key, so it may be intact.
 */
export type Condition = "intact" | "corrupt" | "unreadable";

const FILE_NAME = /^([\da-f]+-\d+)\.([\da-f]+)$/;
/** Maximum number of replicas written concurrently. At the limit, the idlest one is closed. */
const MAX_RECEIVING = 1_000;
/** After a failed write, the node reports itself as full for this long, so repairs go elsewhere. */
const FULL_MS = 10_000;
/** A large replica is synced at this interval, so that its final sync is short. */
const SYNC_BYTES = 8 * 1_024 * 1_024;

/** The replica files on a node's disk. The metadata decides which of them are in use. */
export class BlockFiles {
  readonly #directory: string;
  readonly #fileSystem: FileSystem;
  readonly #clock: Clock;
  /** The tokens of all files, including incomplete ones, by upload ID and block ID. */
  readonly #byUpload = new Map<string, Map<string, Set<string>>>();
  /** By path. Not persisted: a restart may lose unsynced data, so its writers must not resume. */
  readonly #receiving = new Map<string, Receiving>();
  /** The names of indexed files that the latest listing of the directory did not contain. */
  #vanished: ReadonlySet<string> = new Set();
  /** Listings can overlap. They are numbered, so that an older one never replaces a newer one. */
  #startedListings = 0;
  #appliedListing = 0;
  #lastFailure: { readonly atMs: number; readonly message: string } | undefined;
  /** Set once a file turns out to be encrypted. Writing would then store plaintext next to it. */
  #missingEncryption: FileSystemError | undefined;
  /** Set while the marker, the file that claims the directory for this node, is missing. */
  #missingMarker: FileSystemError | undefined;
  /** Resolves once the marker records whether this node encrypts. No replica is created before. */
  #requireMarked = async (): Promise<void> => {};

  /** @param names The directory's entries. */
  constructor(directory: string, names: readonly string[], fileSystem: FileSystem, clock: Clock) {
    this.#directory = directory;
    this.#fileSystem = fileSystem;
    this.#clock = clock;
    for (const name of names) {
      const [, block, token] = FILE_NAME.exec(name) ?? [];
      if (block && token) this.#index({ block, token });
    }
  }

  /** The reason why the node cannot store replicas, if there is one. */
  get problem(): string | undefined {
    const failure = this.#lastFailure;
    const isRecent = failure && this.#clock.now() < failure.atMs + FULL_MS;
    const lasting = this.#missingEncryption ?? this.#missingMarker;
    return lasting?.message ?? (isRecent ? failure.message : undefined);
  }

  /** @throws {FileSystemError} `io-error` if the directory is encrypted and is not decrypted. */
  async requireDecrypted(marker: string): Promise<void> {
    const replicas = this.blocks().flatMap((block) =>
      this.tokensOf(block).map((token) => this.#pathOf({ block, token })),
    );
    this.#requireMarked = await markEncryption(this.#fileSystem, this.#directory, marker, replicas);
  }

  /** Returns true if the directory's marker has disappeared since the previous call. */
  async detectDeletion(marker: string): Promise<boolean> {
    try {
      await (await this.#fileSystem.open(marker)).close();
    } catch (error) {
      if (!(error instanceof FileSystemError)) throw error;
      if (error.code === "not-found") {
        if (this.#missingMarker) return false;
        const message = `${this.#directory} was deleted, emptied or unmounted; restore it, or restart the node with an empty directory`;
        this.#missingMarker = new FileSystemError("not-found", this.#directory, message);
        return true;
      }
    }
    this.#missingMarker = undefined;
    return false;
  }

  /** Lists the directory, so that `has` reflects files that another program has deleted. */
  async relist(): Promise<void> {
    const listing = ++this.#startedListings;
    // Taken first, because the listing may miss a file that is created meanwhile.
    const vanished = new Set(
      this.blocks().flatMap((block) =>
        this.tokensOf(block).map((token) => nameOf({ block, token })),
      ),
    );
    const names = await ifExists(this.#fileSystem.list(this.#directory));
    for (const name of names ?? []) vanished.delete(name);
    if (listing < this.#appliedListing) return;
    this.#appliedListing = listing;
    this.#vanished = vanished;
  }

  /** Whether a replica has a file, as of the latest listing and this node's changes since. */
  has(replica: ReplicaId): boolean {
    const isIndexed = this.tokensOf(replica.block).includes(replica.token);
    return isIndexed && !this.#vanished.has(nameOf(replica));
  }

  /** Lists the blocks that have a file here. */
  blocks(): string[] {
    return [...this.#byUpload.values()].flatMap((blocks) => [...blocks.keys()]);
  }

  blocksOf(upload: string): string[] {
    return [...(this.#byUpload.get(upload)?.keys() ?? [])];
  }

  tokensOf(block: string): string[] {
    return [...(this.#byUpload.get(uploadOf(block))?.get(block) ?? [])];
  }

  /**
   * Writes the next packet of a replica. Once the call for the last packet has resolved, the file
   * and its directory entry are durable.
   */
  async write(replica: ReplicaId, { chunk, bytes }: Packet, isLast: boolean): Promise<void> {
    const path = this.#pathOf(replica);
    try {
      // Replicas without a marker would prevent the next start.
      const obstacle = this.#missingEncryption ?? this.#missingMarker;
      if (obstacle) throw obstacle;
      if (intactPrefix(replica.block, chunk, bytes).length < bytes.length)
        throw new Error(`a packet of block ${replica.block} was corrupted in transit`);
      const receiving = chunk === 0 ? await this.#create(replica) : this.#receiving.get(path);
      if (receiving?.position !== chunk * FRAME_BYTES)
        throw new Error(`the node no longer has the earlier packets of block ${replica.block}`);
      receiving.lastPacketAtMs = this.#clock.now();
      const { file, position, written, synced } = receiving;
      // A packet is acknowledged once the previous one is written, so the disk works while the
      // next one is in transit. The last packet waits for everything and reports any failure.
      receiving.position += bytes.length;
      receiving.written = written.then(() => file.write(bytes, position));
      // The remainder wraps around when the packet reaches a multiple of `SYNC_BYTES`.
      const syncs = isLast || position % SYNC_BYTES > receiving.position % SYNC_BYTES;
      const pending = [receiving.written, synced];
      receiving.synced = Promise.allSettled(pending)
        .then(() => Promise.all(pending))
        .then(() => (syncs ? file.sync() : undefined));
      receiving.synced.catch(() => {});
      if (!isLast) return await written;
      await receiving.synced;
      await this.syncDirectory();
      await this.#close(path);
    } catch (error) {
      if (error instanceof FileSystemError)
        this.#lastFailure = { atMs: this.#clock.now(), message: error.message };
      await this.#close(path);
      throw error;
    }
  }

  /**
   * Reads frames without verifying their checksums. The result stops before the first frame that
   * the disk cannot deliver, and is empty if the file is missing or its header is corrupt.
   *
   * @throws {FileSystemError} If the file cannot be opened for another reason, or is not decrypted.
   */
  async read(replica: ReplicaId, chunk: number, chunks: number): Promise<Buffer> {
    let file: File;
    try {
      file = await this.#fileSystem.open(this.#pathOf(replica));
    } catch (error) {
      if (hasFileCode(error, "not-found", "damaged")) return Buffer.alloc(0);
      throw error;
    }
    try {
      const bytes = Buffer.allocUnsafe(Math.min(chunks, PACKET_CHUNKS) * FRAME_BYTES);
      const frames = bytes.subarray(0, await readAvailable(file, bytes, chunk * FRAME_BYTES));
      if (chunk === 0) this.#rejectEncrypted(replica, frames);
      return frames;
    } finally {
      await file.close();
    }
  }

  /** Reads a whole replica and verifies its checksums. */
  async verify(replica: ReplicaId, length: number): Promise<Condition> {
    try {
      for (let chunk = 0, left = framedLength(length); left > 0; chunk += PACKET_CHUNKS) {
        const expected = Math.min(left, PACKET_CHUNKS * FRAME_BYTES);
        const bytes = await this.read(replica, chunk, Math.ceil(expected / FRAME_BYTES));
        if (intactPrefix(replica.block, chunk, bytes).length !== expected) return "corrupt";
        left -= expected;
      }
      return "intact";
    } catch (error) {
      if (hasFileCode(error, "io-error", "not-permitted")) return "unreadable";
      throw error;
    }
  }

  /** Deletes a replica. Each caller documents the evidence that makes this safe. */
  async remove(replica: ReplicaId): Promise<void> {
    const path = this.#pathOf(replica);
    await this.#close(path);
    await ifExists(this.#fileSystem.remove(path));
    const upload = uploadOf(replica.block);
    const blocks = this.#byUpload.get(upload);
    const tokens = blocks?.get(replica.block);
    tokens?.delete(replica.token);
    if (tokens?.size === 0) blocks?.delete(replica.block);
    if (blocks?.size === 0) this.#byUpload.delete(upload);
  }

  syncDirectory(): Promise<void> {
    return this.#fileSystem.syncDirectory(this.#directory);
  }

  /** Closes the replicas that are still being written. Their writers cannot resume them. */
  async closeAll(): Promise<void> {
    for (const path of this.#receiving.keys()) await this.#close(path);
  }

  #rejectEncrypted(replica: ReplicaId, frames: Buffer): void {
    try {
      rejectEncrypted(this.#pathOf(replica), frames);
    } catch (error) {
      throw (this.#missingEncryption = error as FileSystemError);
    }
  }

  async #create(replica: ReplicaId): Promise<Receiving> {
    await this.#requireMarked();
    if (this.#receiving.size >= MAX_RECEIVING) {
      // Its writer has probably died. If not, it continues with its other nodes or gets an error.
      const [idlest] = [...this.#receiving].reduce((a, b) =>
        a[1].lastPacketAtMs <= b[1].lastPacketAtMs ? a : b,
      );
      await this.#close(idlest);
    }
    const path = this.#pathOf(replica);
    // Even a failed open can leave a file, for example when writing an encryption header fails.
    const opening = this.#fileSystem.open(path, { create: "new" });
    const receiving = {
      file: await opening.finally(() => this.#index(replica)),
      position: 0,
      lastPacketAtMs: 0,
      written: Promise.resolve(),
      synced: Promise.resolve(),
    };
    this.#receiving.set(path, receiving);
    return receiving;
  }

  async #close(path: string): Promise<void> {
    const receiving = this.#receiving.get(path);
    this.#receiving.delete(path);
    await receiving?.synced.catch(() => {}); // `write` reports the error to the writer.
    await receiving?.file.close();
  }

  #index({ block, token }: ReplicaId): void {
    const upload = uploadOf(block);
    const blocks = this.#byUpload.getOrInsertComputed(upload, () => new Map());
    blocks.getOrInsertComputed(block, () => new Set()).add(token);
  }

  #pathOf(replica: ReplicaId): string {
    const name = nameOf(replica);
    if (!FILE_NAME.test(name)) throw new Error("the request has an invalid block ID or token");
    return `${this.#directory}/${name}`;
  }
}

function nameOf({ block, token }: ReplicaId): string {
  return `${block}.${token}`;
}

/**
 * Returns the number of bytes read. One bad sector or encrypted frame fails a whole read, so the
 * fallback reads frame by frame: the frames before the bad one may be the last intact ones.
 */
async function readAvailable(file: File, into: Buffer, position: number): Promise<number> {
  const tryRead = (start: number, end: number): Promise<number | undefined> =>
    file.read(into.subarray(start, end), position + start).catch((error: unknown) => {
      if (error instanceof FileSystemError) return undefined;
      throw error;
    });
  const whole = await tryRead(0, into.length);
  if (whole !== undefined) return whole;
  let length = 0;
  while (length < into.length) {
    const count = (await tryRead(length, length + FRAME_BYTES)) ?? 0;
    length += count;
    if (count < FRAME_BYTES) break;
  }
  return length;
}

function hasFileCode(error: unknown, ...codes: readonly FileSystemError["code"][]): boolean {
  return error instanceof FileSystemError && codes.includes(error.code);
}
