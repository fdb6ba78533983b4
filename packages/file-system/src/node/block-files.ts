import { type Clock, type File, type FileSystem, FileSystemError } from "@quorate/runtime";
import { FRAME_BYTES, framedLength, PACKET_CHUNKS, soundPart } from "../chunks.ts";
import type { Packet, Place } from "../node-calls.ts";

interface Receiving {
  readonly file: File;
  position: number;
  heardAtMs: number;
  /** When all packets so far are written; and when the syncs that were due have ended, too. */
  written: Promise<void>;
  synced: Promise<void>;
}

const NAME = /^([\da-f]+-\d+)\.([\da-f]+)$/;
/** Blocks that are being written at once; each has a file open. */
const MAX_RECEIVING = 1_000;
/** After a write that has failed, repairs go elsewhere for so long. */
const FULL_MS = 10_000;
const SYNC_BYTES = 8 * 1_024 * 1_024;

/** The copies on a node's disk, a file each. Whether one counts, the store says. */
export class BlockFiles {
  /** The tokens of each block's files, whole or not. */
  readonly tokens: Map<string, Set<string>> = new Map();
  readonly #directory: string;
  readonly #fileSystem: FileSystem;
  readonly #clock: Clock;
  /** By path. Only here: after a restart, what was not synced may be gone, so its writer must not go on. */
  readonly #receiving = new Map<string, Receiving>();
  #failedAtMs = -Infinity;

  /** @param names of what is in the directory */
  constructor(directory: string, names: readonly string[], fileSystem: FileSystem, clock: Clock) {
    this.#directory = directory;
    this.#fileSystem = fileSystem;
    this.#clock = clock;
    for (const name of names) {
      const [, block, token] = NAME.exec(name) ?? [];
      if (block && token) this.#note({ block, token });
    }
  }

  get isFull(): boolean {
    return this.#clock.now() < this.#failedAtMs + FULL_MS;
  }

  /** Packets come one after the other. When the last has resolved, the file and its name are on the disk. */
  async write(place: Place, { chunk, bytes }: Packet, isLast: boolean): Promise<void> {
    const path = this.#pathOf(place);
    try {
      if (soundPart(place.block, chunk, bytes).length < bytes.length)
        throw new Error("a packet was damaged on its way");
      const receiving = chunk === 0 ? await this.#create(place) : this.#receiving.get(path);
      if (receiving?.position !== chunk * FRAME_BYTES)
        throw new Error("it no longer has the beginning of the block");
      receiving.heardAtMs = this.#clock.now();
      const { file, position, written, synced } = receiving;
      // The disk works while the next packet travels, so that the last has little to wait for. It tells what has failed.
      receiving.position += bytes.length;
      receiving.written = written.then(() => file.write(bytes, position));
      const syncs = isLast || position % SYNC_BYTES > receiving.position % SYNC_BYTES;
      const before = [receiving.written, synced];
      receiving.synced = Promise.allSettled(before)
        .then(() => Promise.all(before))
        .then(() => (syncs ? file.sync() : undefined));
      receiving.synced.catch(() => {});
      if (!isLast) return await written;
      await receiving.synced;
      await this.#fileSystem.syncDirectory(this.#directory);
      await this.#close(path);
    } catch (error) {
      if (error instanceof FileSystemError) this.#failedAtMs = this.#clock.now();
      await this.#close(path);
      throw error;
    }
  }

  /** Unchecked; nothing of a file that is not there, or that the disk cannot read. */
  async read(place: Place, chunk: number, chunks: number): Promise<Buffer> {
    const bytes = Buffer.allocUnsafe(Math.min(chunks, PACKET_CHUNKS) * FRAME_BYTES);
    let file: File | undefined;
    try {
      file = await this.#fileSystem.open(this.#pathOf(place));
      return bytes.subarray(0, await file.read(bytes, chunk * FRAME_BYTES));
    } catch (error) {
      if (error instanceof FileSystemError && (file || error.code === "not-found"))
        return Buffer.alloc(0);
      throw error;
    } finally {
      await file?.close();
    }
  }

  async isSound(place: Place, length: number): Promise<boolean> {
    for (let chunk = 0, left = framedLength(length); left > 0; chunk += PACKET_CHUNKS) {
      const expected = Math.min(left, PACKET_CHUNKS * FRAME_BYTES);
      const bytes = await this.read(place, chunk, Math.ceil(expected / FRAME_BYTES));
      if (soundPart(place.block, chunk, bytes).length !== expected) return false;
      left -= expected;
    }
    return true;
  }

  async remove(place: Place): Promise<void> {
    const path = this.#pathOf(place);
    await this.#close(path);
    await this.#fileSystem.remove(path).catch((error: FileSystemError) => {
      if (error.code !== "not-found") throw error;
    });
    const tokens = this.tokens.get(place.block);
    if (tokens?.delete(place.token) && tokens.size === 0) this.tokens.delete(place.block);
  }

  /** Of writers that will not go on. */
  async closeAll(): Promise<void> {
    for (const path of this.#receiving.keys()) await this.#close(path);
  }

  async #create(place: Place): Promise<Receiving> {
    if (this.#receiving.size >= MAX_RECEIVING) {
      // Its writer has most likely gone; if not, he goes on with his other nodes, or is told.
      const [silent] = [...this.#receiving].reduce((a, b) =>
        a[1].heardAtMs <= b[1].heardAtMs ? a : b,
      );
      await this.#close(silent);
    }
    const path = this.#pathOf(place);
    const receiving = {
      file: await this.#fileSystem.open(path, { create: "new" }),
      position: 0,
      heardAtMs: 0,
      written: Promise.resolve(),
      synced: Promise.resolve(),
    };
    this.#note(place);
    this.#receiving.set(path, receiving);
    return receiving;
  }

  async #close(path: string): Promise<void> {
    const receiving = this.#receiving.get(path);
    this.#receiving.delete(path);
    await receiving?.synced.catch(() => {}); // its writer is told
    await receiving?.file.close();
  }

  #note({ block, token }: Place): void {
    this.tokens.set(block, (this.tokens.get(block) ?? new Set<string>()).add(token));
  }

  #pathOf({ block, token }: Place): string {
    if (!NAME.test(`${block}.${token}`)) throw new Error("that is no name of a block");
    return `${this.#directory}/${block}.${token}`;
  }
}
