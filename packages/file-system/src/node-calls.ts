import { chunksIn, FRAME_BYTES, PACKET_CHUNKS, soundPart } from "./chunks.ts";
import type { Block, Copy } from "./core/placement.ts";
import { DfsError } from "./dfs-error.ts";
import type { Store } from "./store.ts";

/** One copy on the node that is asked. */
export interface Place {
  readonly block: string;
  readonly token: string;
}

/** What is asked of a storage node: as JSON behind its length, and then the chunks of a write. */
export type Request =
  | { readonly kind: "status" }
  /** Something has changed about these. A hint: the node decides by the store. */
  | { readonly kind: "look"; readonly blocks: readonly string[]; readonly isSuspect?: boolean }
  | (Place & { readonly kind: "write"; readonly chunk: number; readonly isLast: boolean })
  | (Place & { readonly kind: "read"; readonly chunk: number; readonly chunks: number })
  /** Fails unless all of it is sound. */
  | (Place & { readonly kind: "verify"; readonly length: number })
  /** Makes it from other copies. */
  | (Place & { readonly kind: "fetch"; readonly from: Block });

export interface NodeStatus {
  readonly isFull: boolean;
}

/** Chunks with their checksums, and the number of the first. */
export interface Packet {
  readonly chunk: number;
  readonly bytes: Buffer;
}

/** Before the chunks of a write, for the request. */
export const REQUEST_ROOM = 256;
/** A node that has failed comes last for so long. */
const SHUNNED_MS = 30_000;
const STATUS_MS = 2_000;
/** What reads or writes a whole block gets time for a disk of 10 MB/s. */
const BYTES_PER_MS = 10_000;

export function protocolOf({ options }: Store): string {
  return `quorate/files/1/${options.prefix}`;
}

function asBuffer(bytes: Uint8Array): Buffer {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
}

/** @param into has chunks behind `REQUEST_ROOM` */
export function encodeRequest(request: Request, into?: Buffer): Buffer {
  const text = Buffer.from(`    ${JSON.stringify(request)}`);
  text.writeUInt32BE(text.length);
  into?.set(text, REQUEST_ROOM - text.length);
  return into?.subarray(REQUEST_ROOM - text.length) ?? text;
}

export function decodeRequest(message: Uint8Array): readonly [Request, chunks: Buffer] {
  const bytes = asBuffer(message);
  const end = bytes.readUInt32BE();
  return [JSON.parse(bytes.toString("utf8", 4, end)) as Request, bytes.subarray(end)];
}

/** Talks to storage nodes, for clients and for each other. */
export class NodeCalls {
  readonly #store: Store;
  readonly #shunnedUntilMs = new Map<string, number>();

  constructor(store: Store) {
    this.#store = store;
  }

  /** @param workBytes how much the node has to read or write for it */
  async call(node: string, request: Request | Buffer, workBytes: number = 0): Promise<Buffer> {
    const { transport, clock } = this.#store.world;
    const message = Buffer.isBuffer(request) ? request : encodeRequest(request);
    const timeoutMs = this.#store.options.timeoutMs + workBytes / BYTES_PER_MS;
    try {
      const answer = await transport.request(node, protocolOf(this.#store), message, { timeoutMs });
      this.#shunnedUntilMs.delete(node);
      return asBuffer(answer);
    } catch (cause) {
      this.#shunnedUntilMs.set(node, clock.now() + SHUNNED_MS);
      throw new DfsError("unavailable", `${node}: ${(cause as Error).message}`, { cause });
    }
  }

  /** Undefined when it does not answer soon. */
  statusOf(node: string): Promise<NodeStatus | undefined> {
    return this.#store.world.transport
      .request(node, protocolOf(this.#store), encodeRequest({ kind: "status" }), {
        timeoutMs: STATUS_MS,
      })
      .then(
        (answer) => JSON.parse(asBuffer(answer).toString()) as NodeStatus,
        () => undefined,
      );
  }

  isShunned(node: string): boolean {
    return this.#store.world.clock.now() < (this.#shunnedUntilMs.get(node) ?? -Infinity);
  }

  /** One that is lost costs time only: nodes look at all blocks now and then. */
  hint(nodes: Iterable<string>, blocks: readonly string[], isSuspect: boolean = false): void {
    for (const node of new Set(nodes))
      this.call(node, { kind: "look", blocks, isSuspect }).catch(() => {});
  }

  /**
   * The chunks of a block from `first` and before `end`, each from any copy in which it is sound. One packet is asked for ahead.
   *
   * @throws {DfsError} `damaged`, `unavailable`, `not-found`.
   */
  async *packets(
    id: string,
    block: Block,
    first: number = 0,
    end: number = chunksIn(block.length),
  ): AsyncGenerator<Packet> {
    let { copies } = block;
    const ask = async (chunk: number): Promise<Buffer> => {
      const chunks = Math.min(PACKET_CHUNKS, end - chunk);
      for (;;) {
        try {
          return await this.#fromAny(id, copies, chunk, chunks);
        } catch (error) {
          const moved = (await this.blockOf(id)).copies;
          if (JSON.stringify(moved) === JSON.stringify(copies)) throw error;
          copies = moved;
        }
      }
    };
    for (let chunk = first, next = ask(chunk); chunk < end;) {
      const packet = { chunk, bytes: await next };
      chunk += Math.ceil(packet.bytes.length / FRAME_BYTES);
      if (chunk < end) (next = ask(chunk)).catch(() => {}); // it is told when its turn comes
      yield packet;
    }
  }

  async blockOf(id: string): Promise<Block> {
    const { value } = await this.#store.blocks.get(id);
    if (value) return value;
    throw new DfsError("not-found", "the file was removed or replaced while it was read");
  }

  async #fromAny(
    block: string,
    copies: readonly Copy[],
    chunk: number,
    chunks: number,
  ): Promise<Buffer> {
    const { nodeId } = this.#store.world.transport;
    const costOf = ({ node, isDamaged }: Copy): number =>
      this.isShunned(node) ? 3 : isDamaged ? 2 : Number(node !== nodeId);
    const failures: string[] = [];
    for (const { node, token, isDamaged } of copies.toSorted((a, b) => costOf(a) - costOf(b))) {
      try {
        const sound = soundPart(
          block,
          chunk,
          await this.call(node, { kind: "read", block, token, chunk, chunks }),
        );
        if (sound.length > 0) return sound;
        if (!isDamaged) this.hint([node], [block], true);
      } catch (error) {
        failures.push((error as Error).message);
      }
    }
    if (failures.length > 0)
      throw new DfsError(
        "unavailable",
        `no copy of block ${block} can be read: ${failures.join("; ")}`,
      );
    throw new DfsError(
      "damaged",
      `every copy of block ${block} is damaged or missing in chunk ${chunk}`,
    );
  }
}
