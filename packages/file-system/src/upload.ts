import type { Timer } from "@quorate/runtime";
import { is, messageOf } from "@quorate/runtime/options/internal";
import {
  CHECKSUM_BYTES,
  CHUNK_BYTES,
  chunksIn,
  framedLength,
  PACKET_CHUNKS,
  writeChecksums,
} from "./chunks.ts";
import { blockId, type Entry, type Piece } from "./core/entries.ts";
import { type Block, ranked } from "./core/placement.ts";
import { DfsError, hasCode, validate } from "./dfs-error.ts";
import type { Change } from "./names.ts";
import type { NodeCalls } from "./node-calls.ts";
import { encodeRequest, HEADER_BYTES } from "./node-protocol.ts";
import type { Store } from "./store.ts";

/** Writes up to this size are stored inline, in the file's metadata entry. */
const INLINE_BYTES = 4_096;
/** Number of durable replicas that a block needs before it is acknowledged. */
const WRITE_QUORUM = 2;
const PART = is.either(is.string, is.bytes);

type Layout = Pick<Entry, "copies" | "blockBytes">;

/** An encoded request that adds data to a replica. */
interface Message {
  readonly bytes: Buffer;
  /** Whether the node gets the data from other nodes, so that it takes no room on this link. */
  readonly isFetch: boolean;
}

/** Writes data into blocks that belong to no file yet. Holds at most two packets in memory. */
export class Upload {
  readonly #store: Store;
  readonly #calls: NodeCalls;
  readonly #layout: Layout;
  readonly #id: string;
  /** Total number of bytes written. */
  #length = 0;
  /** Number of bytes in `#packet` that have not been sent. */
  #buffered = 0;
  /**
   * Room for the request's header, followed by frames: a checksum and a chunk of data each. It
   * starts with the size of an inline write, and grows to a full packet on demand.
   */
  #packet = Buffer.allocUnsafe(HEADER_BYTES + framedLength(INLINE_BYTES));
  #block: BlockWriter | undefined;
  /** The previous packet, which is sent while the next one fills. */
  #sending: Promise<void> = Promise.resolve();
  /** Set once the upload has a record in the metadata store. An inline or empty one never has. */
  #renewal: Timer | undefined;
  #isReleased = false;

  constructor(store: Store, calls: NodeCalls, layout: Layout) {
    this.#store = store;
    this.#calls = calls;
    this.#layout = layout;
    this.#id = store.randomId();
  }

  /** Resolves once the content has been copied, so that the caller may reuse its buffer. */
  async write(content: Uint8Array | string): Promise<void> {
    validate.argument("each part of the content", content, PART);
    const bytes = typeof content === "string" ? Buffer.from(content) : content;
    const { blockBytes } = this.#layout;
    for (let at = 0; at < bytes.length;) {
      const inBlock = this.#length % blockBytes;
      // A full packet is sent only when more data arrives, so `finish` always has one to mark as
      // last.
      if (this.#buffered > 0 && (inBlock === 0 || this.#buffered === PACKET_CHUNKS * CHUNK_BYTES))
        await this.#send(inBlock === 0);
      const inChunk = this.#buffered % CHUNK_BYTES;
      const part = bytes.subarray(at, at + Math.min(CHUNK_BYTES - inChunk, blockBytes - inBlock));
      const end = HEADER_BYTES + framedLength(this.#buffered + part.length);
      if (end > this.#packet.length) {
        const small = this.#packet;
        this.#packet = Buffer.allocUnsafe(
          HEADER_BYTES + framedLength(Math.min(blockBytes, PACKET_CHUNKS * CHUNK_BYTES)),
        );
        this.#packet.set(small);
      }
      this.#packet.set(part, end - part.length);
      at += part.length;
      this.#buffered += part.length;
      this.#length += part.length;
    }
  }

  /** Waits until all blocks are durable. Returns one piece, or none for an empty upload. */
  async finish(): Promise<Piece[]> {
    const length = this.#length;
    if (length === 0) return [];
    if (length === this.#buffered && length <= INLINE_BYTES) {
      const from = HEADER_BYTES + CHECKSUM_BYTES;
      return [{ length, data: this.#packet.toString("base64", from, from + length) }];
    }
    await this.#send(true);
    await this.#sending;
    return [{ length, upload: this.#id, blockBytes: this.#layout.blockBytes }];
  }

  /**
   * Extends a change so that it also removes the upload's record. The change then fails if the
   * collector has aborted the upload. A retry (`attempt` above 0) throws if that was the reason.
   */
  async publishWith({ compares = [], writes }: Change, attempt: number): Promise<Change> {
    if (!this.#renewal) return { compares, writes };
    const { uploads } = this.#store;
    if (attempt > 0) await requireUpload(this.#store, this.#id);
    return {
      compares: [...compares, uploads.exists(this.#id)],
      writes: [...writes, uploads.remove(this.#id)],
    };
  }

  /** Stops renewing the upload. Unless it was published, the collector will free its blocks. */
  release(): void {
    this.#isReleased = true;
    this.#renewal?.cancel();
  }

  async #send(isLast: boolean): Promise<void> {
    const { blockBytes, copies } = this.#layout;
    const packet = this.#packet;
    const length = this.#buffered;
    const from = this.#length - length;
    this.#packet = Buffer.alloc(0);
    this.#buffered = 0;
    const send = async (): Promise<void> => {
      if (from === 0) await this.#start();
      if (from % blockBytes === 0)
        this.#block = new BlockWriter(
          this.#store,
          this.#calls,
          this.#id,
          from / blockBytes,
          copies,
        );
      await this.#block!.send(
        packet.subarray(0, HEADER_BYTES + framedLength(length)),
        length,
        isLast,
      );
    };
    await this.#sending;
    this.#sending = send().catch((cause: unknown) => {
      // Whether or not the block was recorded, no file has changed.
      throw hasCode(cause, "unknown")
        ? new DfsError("unavailable", "the metadata store did not respond; no file was changed", {
            cause,
          })
        : cause;
    });
    this.#sending.catch(() => {}); // The next `#send` or `finish` throws the error.
  }

  /** Records the upload. The collector aborts one whose record is not renewed for `graceMs`. */
  async #start(): Promise<void> {
    const store = this.#store;
    const { uploads } = store;
    const renewLater = (): void => {
      if (this.#isReleased) return;
      this.#renewal = store.dependencies.clock.setTimer(store.options.graceMs / 4, () => {
        store
          .commit([uploads.exists(this.#id)], [uploads.put(this.#id, true)])
          .then(renewLater, renewLater);
      });
    };
    await store.commit([], [uploads.put(this.#id, true)]);
    renewLater();
  }
}

/** Throws if the collector has aborted the upload. Call it only before the upload is published. */
async function requireUpload(store: Store, id: string): Promise<void> {
  if ((await store.uploads.get(id)).value) return;
  // Discarding all its blocks is safe: the upload was not published, and without its record it
  // never can be. The collector has done the same, but replicas that this writer sent after the
  // collector's tombstones would remain as orphans.
  await store.commit([], store.discard({ unused: [[id, 0]] })).catch(() => {});
  throw new DfsError(
    "unavailable",
    "the write was aborted, because the writer did not reach the metadata store within graceMs",
  );
}

/** Sends a block to all its nodes concurrently, and continues without those that fail. */
class BlockWriter {
  readonly #store: Store;
  readonly #calls: NodeCalls;
  readonly #upload: string;
  readonly #id: string;
  readonly #wanted: number;
  readonly #token: string;
  readonly #failures: string[] = [];
  /** All eligible nodes, in order of preference. */
  #nodes: readonly string[] = [];
  /** Nodes that have accepted every packet so far. */
  #holders: string[] = [];
  /** Nodes that have not been tried yet. */
  #spares: string[] = [];
  #length = 0;

  constructor(store: Store, calls: NodeCalls, upload: string, number: number, wanted: number) {
    this.#store = store;
    this.#calls = calls;
    this.#upload = upload;
    this.#id = blockId(upload, number);
    this.#wanted = wanted;
    this.#token = store.randomId();
  }

  get #quorum(): number {
    return Math.min(WRITE_QUORUM, this.#wanted);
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
    writeChecksums(this.#id, chunk, packet.subarray(HEADER_BYTES));
    const bytes = encodeRequest(
      { kind: "write", block: this.#id, token: this.#token, chunk, isLast },
      packet,
    );
    const message = { bytes, isFetch: false };
    if (chunk === 0) await this.#start(message);
    else this.#holders = await this.#sendTo(this.#holders, message);
    if (this.#holders.length === 0) throw this.#quorumError();
    if (isLast) await this.#record();
  }

  /** Sends the first packet. Nodes that failed recently are tried only to reach the quorum. */
  async #start(message: Message): Promise<void> {
    const members = (await this.#store.members()).filter(({ isDraining }) => !isDraining);
    this.#nodes = ranked(this.#id, members).map(({ name }) => name);
    const failing = this.#nodes.filter((node) => this.#calls.hasFailedRecently(node));
    this.#spares = this.#nodes.filter((node) => !failing.includes(node));
    await this.#addHolders(this.#wanted, message);
    this.#spares.push(...failing);
    await this.#addHolders(this.#quorum, message);
  }

  /**
   * Records the block in the metadata store once a quorum has it. Spares replace the holders that
   * failed or are draining, by fetching the block from the nodes in `from`.
   */
  async #record(): Promise<void> {
    const store = this.#store;
    for (let from = this.#block; ;) {
      await this.#addHolders(this.#quorum, {
        bytes: encodeRequest({ kind: "fetch", block: this.#id, token: this.#token, from }),
        isFetch: true,
      });
      if (this.#holders.length < this.#quorum) throw this.#quorumError();
      // `drain` relies on no new replica being recorded on a draining node.
      const compares = [
        store.uploads.exists(this.#upload),
        ...this.#holders.map((node) => store.draining.isAbsent(node)),
      ];
      if (await store.commit(compares, [store.blocks.put(this.#id, this.#block)])) break;
      // Either the upload was aborted, or a holder is draining. That one still serves as a source.
      await requireUpload(store, this.#upload);
      from = this.#block;
      this.#holders = (await store.draining.getAll(this.#holders))
        .filter(({ value }) => !value)
        .map(({ name }) => name);
    }
    if (this.#holders.length < this.#wanted) this.#calls.hint(this.#nodes, [this.#id]);
  }

  async #addHolders(count: number, message: Message): Promise<void> {
    while (this.#holders.length < count && this.#spares.length > 0) {
      const nodes = this.#spares.splice(0, count - this.#holders.length);
      this.#holders.push(...(await this.#sendTo(nodes, message)));
    }
  }

  /** Returns the nodes that accepted the message. */
  async #sendTo(nodes: readonly string[], message: Message): Promise<string[]> {
    const bytes = message.isFetch ? 0 : message.bytes.length;
    // A slow fetch cannot be told from a hung disk, so a node gets extra time for each packet that
    // it fetches only if no spare is left to try instead.
    const isLastFetch = message.isFetch && this.#spares.length === 0;
    const packets = isLastFetch ? Math.floor(chunksIn(this.#length) / PACKET_CHUNKS) : 0;
    const hasAlternative = (): boolean => {
      const isPrompt = (node: string): boolean => this.#calls.isPrompt(node);
      // A spare needs a holder to fetch the earlier packets from.
      if (this.#holders.length > 0 && !this.#holders.some(isPrompt)) return false;
      return this.#nodes.filter(isPrompt).length >= this.#quorum;
    };
    const results = await Promise.allSettled(
      nodes.map((node) =>
        this.#calls.call(node, message.bytes, this.#length, { bytes, packets, hasAlternative }),
      ),
    );
    for (const result of results)
      if (result.status === "rejected") this.#failures.push(messageOf(result.reason));
    return nodes.filter((_, at) => results[at]!.status === "fulfilled");
  }

  #quorumError(): DfsError {
    const reason = this.#failures.join("; ") || "start more nodes, or set copies to 1";
    return new DfsError(
      "unavailable",
      `a block needs ${this.#quorum} storage nodes, but ${this.#holders.length} of ${this.#nodes.length} accepted it: ${reason}`,
    );
  }
}
