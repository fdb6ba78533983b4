import type { Timer } from "@quorate/runtime";
import {
  CHECKSUM_BYTES,
  CHUNK_BYTES,
  chunksIn,
  framedLength,
  PACKET_CHUNKS,
  seal,
} from "./chunks.ts";
import { blockId, type Entry, type Piece } from "./core/entries.ts";
import { type Block, ranked } from "./core/placement.ts";
import { DfsError, hasCode } from "./dfs-error.ts";
import type { Change } from "./names.ts";
import { encodeRequest, type NodeCalls, REQUEST_ROOM } from "./node-calls.ts";
import type { Store } from "./store.ts";

/** Up to so many are kept with the name, in the store. */
const INLINE_BYTES = 4_096;
/** On disks, before a block counts as written. */
const LEAST_COPIES = 2;

type Layout = Pick<Entry, "copies" | "blockBytes">;

/** Bytes on their way into blocks, which belong to no file yet. It holds two packets in memory. */
export class Upload {
  readonly #store: Store;
  readonly #calls: NodeCalls;
  readonly #layout: Layout;
  readonly #id: string;
  /** Of all bytes, and of those that have not been sent. */
  #length = 0;
  #held = 0;
  #packet = Buffer.allocUnsafe(REQUEST_ROOM + framedLength(INLINE_BYTES));
  #block: BlockWriter | undefined;
  #sending: Promise<void> = Promise.resolve();
  #renewal: Timer | undefined;
  #isOver = false;

  constructor(store: Store, calls: NodeCalls, layout: Layout) {
    this.#store = store;
    this.#calls = calls;
    this.#layout = layout;
    this.#id = store.drawId();
  }

  /** Resolves when it has copied them. */
  async write(content: Uint8Array | string): Promise<void> {
    const bytes = typeof content === "string" ? Buffer.from(content) : content;
    if (!(bytes instanceof Uint8Array))
      throw new DfsError("invalid-option", "a file is written from text or bytes");
    const { blockBytes } = this.#layout;
    for (let at = 0; at < bytes.length;) {
      const inBlock = this.#length % blockBytes;
      if (this.#held > 0 && (inBlock === 0 || this.#held === PACKET_CHUNKS * CHUNK_BYTES))
        await this.#send(inBlock === 0);
      const inChunk = this.#held % CHUNK_BYTES;
      const part = bytes.subarray(at, at + Math.min(CHUNK_BYTES - inChunk, blockBytes - inBlock));
      const end = REQUEST_ROOM + framedLength(this.#held + part.length);
      if (end > this.#packet.length) {
        const small = this.#packet;
        this.#packet = Buffer.allocUnsafe(
          REQUEST_ROOM + framedLength(Math.min(blockBytes, PACKET_CHUNKS * CHUNK_BYTES)),
        );
        this.#packet.set(small);
      }
      this.#packet.set(part, end - part.length);
      at += part.length;
      this.#held += part.length;
      this.#length += part.length;
    }
  }

  /** Resolves when all is on disks, with what a file has to name: one piece, or none. */
  async finish(): Promise<Piece[]> {
    const length = this.#length;
    if (length === 0) return [];
    if (length === this.#held && length <= INLINE_BYTES) {
      const from = REQUEST_ROOM + CHECKSUM_BYTES;
      return [{ length, data: this.#packet.toString("base64", from, from + length) }];
    }
    await this.#send(true);
    await this.#sending;
    return [{ length, upload: this.#id, blockBytes: this.#layout.blockBytes }];
  }

  /** The change that gives its blocks to a file, so that either that is made or they are freed, and never both. */
  async endedBy({ compares = [], writes }: Change, tries: number): Promise<Change> {
    if (!this.#renewal) return { compares, writes };
    const { uploads } = this.#store;
    if (tries > 0) await requireUpload(this.#store, this.#id);
    return {
      compares: [...compares, uploads.has(this.#id)],
      writes: [...writes, uploads.remove(this.#id)],
    };
  }

  /** Unless a file has its blocks by then, they are freed after the time of grace. */
  release(): void {
    this.#isOver = true;
    this.#renewal?.cancel();
  }

  async #send(isLast: boolean): Promise<void> {
    const { blockBytes, copies } = this.#layout;
    const [packet, held] = [this.#packet, this.#held];
    const from = this.#length - held;
    this.#packet = Buffer.alloc(0);
    this.#held = 0;
    const send = async (): Promise<void> => {
      if (from === 0) await this.#begin();
      if (from % blockBytes === 0)
        this.#block = new BlockWriter(
          this.#store,
          this.#calls,
          this.#id,
          from / blockBytes,
          copies,
        );
      await this.#block!.send(packet.subarray(0, REQUEST_ROOM + framedLength(held)), held, isLast);
    };
    await this.#sending;
    this.#sending = send().catch((cause: unknown) => {
      // Whatever became of a block, no file has changed.
      throw hasCode(cause, "unknown")
        ? new DfsError("unavailable", "the store of the names does not answer", { cause })
        : cause;
    });
    this.#sending.catch(() => {}); // the next packet is told
  }

  async #begin(): Promise<void> {
    const store = this.#store;
    const { uploads } = store;
    const renewLater = (): void => {
      if (this.#isOver) return;
      this.#renewal = store.world.clock.setTimer(store.options.graceMs / 4, () => {
        store
          .commit([uploads.has(this.#id)], [uploads.put(this.#id, true)])
          .then(renewLater, renewLater);
      });
    };
    await store.commit([], [uploads.put(this.#id, true)]);
    renewLater();
  }
}

async function requireUpload(store: Store, id: string): Promise<void> {
  if ((await store.uploads.get(id)).value) return;
  throw new DfsError(
    "unavailable",
    "the write was given up: its writer was not heard of for too long",
  );
}

/** Sends a block to all its nodes at once, and goes on without those that fail. */
class BlockWriter {
  readonly #store: Store;
  readonly #calls: NodeCalls;
  readonly #upload: string;
  readonly #id: string;
  readonly #wanted: number;
  readonly #token: string;
  readonly #failures: string[] = [];
  /** All that may have it, the best first; those that have all so far; and those that were not tried. */
  #nodes: readonly string[] = [];
  #holders: string[] = [];
  #spares: string[] = [];
  #length = 0;

  constructor(store: Store, calls: NodeCalls, upload: string, number: number, wanted: number) {
    this.#store = store;
    this.#calls = calls;
    this.#upload = upload;
    this.#id = blockId(upload, number);
    this.#wanted = wanted;
    this.#token = store.drawId();
  }

  get #least(): number {
    return Math.min(LEAST_COPIES, this.#wanted);
  }

  get #block(): Block {
    return {
      length: this.#length,
      wanted: this.#wanted,
      copies: this.#holders.map((node) => ({ node, token: this.#token })),
    };
  }

  async send(packet: Buffer, length: number, isLast: boolean): Promise<void> {
    const chunk = chunksIn(this.#length);
    this.#length += length;
    seal(this.#id, chunk, packet.subarray(REQUEST_ROOM));
    const message = encodeRequest(
      { kind: "write", block: this.#id, token: this.#token, chunk, isLast },
      packet,
    );
    if (chunk === 0) await this.#begin(message);
    else this.#holders = await this.#taking(this.#holders, message);
    if (this.#holders.length === 0) throw this.#tooFew();
    if (isLast) await this.#record();
  }

  /** A node that has failed lately is waited for only if there are too few without it. */
  async #begin(message: Buffer): Promise<void> {
    const members = (await this.#store.members()).filter(({ isDraining }) => !isDraining);
    this.#nodes = ranked(this.#id, members).map(({ name }) => name);
    const shunned = this.#nodes.filter((node) => this.#calls.isShunned(node));
    this.#spares = this.#nodes.filter((node) => !shunned.includes(node));
    await this.#fillUp(this.#wanted, message);
    this.#spares.push(...shunned);
    await this.#fillUp(this.#least, message);
  }

  async #record(): Promise<void> {
    const store = this.#store;
    for (let from = this.#block; ;) {
      await this.#fillUp(
        this.#least,
        encodeRequest({ kind: "fetch", block: this.#id, token: this.#token, from }),
      );
      if (this.#holders.length < this.#least) throw this.#tooFew();
      // Whoever drains a node relies on that it gets nothing more.
      const compares = [
        store.uploads.has(this.#upload),
        ...this.#holders.map((node) => store.draining.lacks(node)),
      ];
      if (await store.commit(compares, [store.blocks.put(this.#id, this.#block)])) break;
      await requireUpload(store, this.#upload);
      from = this.#block;
      this.#holders = (await store.draining.getAll(this.#holders))
        .filter(({ value }) => !value)
        .map(({ name }) => name);
    }
    if (this.#holders.length < this.#wanted) this.#calls.hint(this.#nodes, [this.#id]);
  }

  async #fillUp(count: number, message: Buffer): Promise<void> {
    while (this.#holders.length < count && this.#spares.length > 0) {
      this.#holders.push(
        ...(await this.#taking(this.#spares.splice(0, count - this.#holders.length), message)),
      );
    }
  }

  async #taking(nodes: readonly string[], message: Buffer): Promise<string[]> {
    const answers = await Promise.allSettled(
      nodes.map((node) => this.#calls.call(node, message, this.#length)),
    );
    for (const answer of answers)
      if (answer.status === "rejected") this.#failures.push((answer.reason as Error).message);
    return nodes.filter((_, at) => answers[at]!.status === "fulfilled");
  }

  #tooFew(): DfsError {
    const why = this.#failures.join("; ") || "start more of them, or ask for one copy";
    return new DfsError(
      "unavailable",
      `a block needs ${this.#least} storage nodes, and ${this.#holders.length} of ${this.#nodes.length} took it: ${why}`,
    );
  }
}
