import type { ConnectedKvClient } from "@quorate/kv";
import { messageOf } from "@quorate/runtime/options/internal";
import type { RequestOptions } from "@quorate/transport";
import type { TcpTransport } from "@quorate/transport/tcp";
import { chunksIn, FRAME_BYTES, intactPrefix, PACKET_CHUNKS } from "./chunks.ts";
import type { Block, Replica } from "./core/placement.ts";
import { DfsError } from "./dfs-error.ts";
import {
  asBuffer,
  decodeStatus,
  encodeRequest,
  type NodeStatus,
  type Packet,
  protocolOf,
  type Request,
} from "./node-protocol.ts";
import { RequestDeadlines } from "./request-deadlines.ts";
import type { Dependencies, Store } from "./store.ts";

interface WaitHints {
  /** Block bytes in the request or its response. They count toward the link's congestion window. */
  readonly bytes?: number;
  /** Packets that the node must first fetch from other nodes. Each adds `timeoutMs`. */
  readonly packets?: number;
  /** Whether other nodes can take over. If so, the timeout is not extended. */
  readonly hasAlternative?: () => boolean;
}

/** After a failed request, a node is tried last for this long. */
const AVOID_MS = 30_000;
/** A probe uses no disk, but may wait behind packets. */
const STATUS_LIMITS = { timeoutMs: 2_000, maxTimeoutMs: 60_000 } as const;
/** The timeout of a request that reads or writes a whole block allows for a disk of 10 MB/s. */
const BYTES_PER_MS = 10_000;
/** Maximum number of times that one read follows a block to new replicas. */
const MAX_RELOCATIONS = 16;
/** The name of a node that `startFileSystemNode` has started. */
const ADDRESS_AS_NAME = /.:\d+$/;

/** Sends requests to storage nodes. Used by clients and by the nodes themselves. */
export class NodeCalls {
  readonly counts = { nodeRequests: 0, failedNodeRequests: 0, corruptReads: 0 };
  readonly #store: Store;
  readonly #protocol: string;
  readonly #deadlines: RequestDeadlines;
  readonly #avoidUntilMs = new Map<string, number>();

  constructor(store: Store) {
    this.#store = store;
    this.#protocol = protocolOf(store.options.prefix);
    this.#deadlines = RequestDeadlines.of(store.dependencies.transport, store.dependencies.clock);
  }

  /** @param workBytes Bytes that the node must read or write, which extend the timeout. */
  async call(
    node: string,
    request: Request | Buffer,
    workBytes: number = 0,
    { bytes = 0, packets = 0, hasAlternative }: WaitHints = {},
  ): Promise<Buffer> {
    const { clock, transport, kv } = this.#store.dependencies;
    const message = Buffer.isBuffer(request) ? request : encodeRequest(request);
    const timeoutMs = this.#store.options.timeoutMs + workBytes / BYTES_PER_MS;
    this.counts.nodeRequests++;
    try {
      const limitMs = timeoutMs + packets * this.#store.options.timeoutMs;
      const isRead = !Buffer.isBuffer(request) && request.kind === "read";
      const probe = async (): Promise<boolean> => (await this.statusOf(node)) !== undefined;
      const isOnLink = bytes > 0 && node !== transport.nodeId;
      const load = isOnLink
        ? { bytes, isRead, hasOwnConnection: ownsConnections(kv), probe }
        : undefined;
      const response = await this.#deadlines.run(node, load, limitMs, hasAlternative, (signal) =>
        this.#request(node, message, { timeoutMs, maxTimeoutMs: Infinity, signal }),
      );
      this.#avoidUntilMs.delete(node);
      return asBuffer(response);
    } catch (cause) {
      this.counts.failedNodeRequests++;
      this.#avoidUntilMs.set(node, clock.now() + AVOID_MS);
      throw new DfsError("unavailable", `${node}: ${messageOf(cause)}`, { cause });
    }
  }

  /** Probes a node. Resolves to `undefined` if no valid response arrives in time. */
  statusOf(node: string): Promise<NodeStatus | undefined> {
    const message = encodeRequest({ kind: "status" });
    return this.#request(node, message, STATUS_LIMITS)
      .then(decodeStatus)
      .catch(() => undefined);
  }

  /** Whether the node has not failed recently, and responds within half of the timeout. */
  isPrompt(node: string): boolean {
    const isSlow = this.#deadlines.delayMsOf(node) > this.#store.options.timeoutMs / 2;
    return !isSlow && !this.hasFailedRecently(node);
  }

  hasFailedRecently(node: string): boolean {
    return this.#store.dependencies.clock.now() < (this.#avoidUntilMs.get(node) ?? -Infinity);
  }

  /**
   * Prompts nodes to check these blocks and their tombstones. A lost hint only causes a delay,
   * because nodes also scan all blocks periodically.
   *
   * @param isSuspect Whether the nodes should also verify their replicas' checksums.
   */
  hint(nodes: Iterable<string>, blocks: readonly string[], isSuspect: boolean = false): void {
    for (const node of new Set(nodes))
      this.call(node, { kind: "look", blocks, isSuspect }).catch(() => {});
  }

  /**
   * Reads the chunks of a block from `first` up to but excluding `end`. Each chunk comes from any
   * replica in which it is intact. One packet is read ahead.
   *
   * @throws {DfsError} `damaged`, `unavailable`, `not-found`.
   */
  async *packets(
    id: string,
    block: Block,
    first: number = 0,
    end: number = chunksIn(block.length),
  ): AsyncGenerator<Packet> {
    let replicas = block.copies;
    const read = async (chunk: number): Promise<Buffer> => {
      const chunks = Math.min(PACKET_CHUNKS, end - chunk);
      for (let relocations = 0; ; relocations++) {
        try {
          return await this.#readFromAny(id, replicas, chunk, chunks);
        } catch (error) {
          const current = (await this.blockOf(id)).copies;
          const hasMoved = JSON.stringify(current) !== JSON.stringify(replicas);
          if (!hasMoved || relocations === MAX_RELOCATIONS) throw error;
          replicas = current;
        }
      }
    };
    for (let chunk = first, next = read(chunk); chunk < end;) {
      const packet = { chunk, bytes: await next };
      chunk += Math.ceil(packet.bytes.length / FRAME_BYTES);
      if (chunk < end) (next = read(chunk)).catch(() => {}); // The next iteration throws the error.
      yield packet;
    }
  }

  async blockOf(id: string): Promise<Block> {
    const { value } = await this.#store.blocks.get(id);
    if (value) return value;
    throw new DfsError(
      "not-found",
      `block ${id} was freed, because its file was removed or replaced more than graceMs ago`,
    );
  }

  /**
   * Sends a request. A client that does not know the node yet dials it, if its name is an address.
   * A storage node never does, because its transport's peers already follow the membership.
   */
  async #request(node: string, message: Buffer, options: RequestOptions): Promise<Uint8Array> {
    const { transport } = this.#store.dependencies;
    try {
      return await transport.request(node, this.#protocol, message, options);
    } catch (error) {
      const isNew = (error as { readonly code?: string }).code === "unknown-peer";
      const canDial = ADDRESS_AS_NAME.test(node) && !ADDRESS_AS_NAME.test(transport.nodeId);
      if (!isNew || !canDial || !("addPeer" in transport)) throw error;
      (transport as TcpTransport).addPeer(node, node);
      return transport.request(node, this.#protocol, message, options);
    }
  }

  async #readFromAny(
    block: string,
    replicas: readonly Replica[],
    chunk: number,
    chunks: number,
  ): Promise<Buffer> {
    const { nodeId } = this.#store.dependencies.transport;
    // Preference: the local replica, remote ones, damaged ones, and last the nodes that failed.
    const costOf = ({ node, isDamaged }: Replica): number =>
      this.hasFailedRecently(node) ? 3 : isDamaged ? 2 : Number(node !== nodeId);
    const failures: string[] = [];
    const ordered = replicas.toSorted((a, b) => costOf(a) - costOf(b));
    for (const [at, { node, token, isDamaged }] of ordered.entries()) {
      const hasAlternative = (): boolean =>
        ordered.slice(at + 1).some((other) => !other.isDamaged && this.isPrompt(other.node));
      try {
        const request = { kind: "read", block, token, chunk, chunks } as const;
        const frames = await this.call(node, request, 0, {
          bytes: chunks * FRAME_BYTES,
          hasAlternative,
        });
        const intact = intactPrefix(block, chunk, frames);
        if (intact.length > 0) return intact;
        this.counts.corruptReads++;
        if (!isDamaged) this.hint([node], [block], true);
      } catch (error) {
        failures.push(messageOf(error));
      }
    }
    if (failures.length > 0) {
      const message = `no replica of block ${block} can be read: ${failures.join("; ")}`;
      throw new DfsError("unavailable", message);
    }
    const message = `chunk ${chunk} of block ${block} is corrupt or missing in every replica`;
    throw new DfsError("damaged", message);
  }
}

/**
 * Whether metadata calls have their own connections. Only a client from `connectKv`, recognized by
 * its `reloadTls`, is known to. Any other may share the transport that carries the blocks.
 */
function ownsConnections(kv: Dependencies["kv"]): boolean {
  return ("reloadTls" satisfies keyof ConnectedKvClient) in kv;
}
