import { pause, type Random, seededRandom } from "@quorate/runtime";
import { MemoryFileSystem, VirtualClock } from "@quorate/runtime/testing";
import {
  createMemoryNetwork,
  type MemoryNetwork,
  type Transport,
  TransportError,
} from "@quorate/transport";
import {
  createLeaderlessClient,
  type LeaderlessClient,
  type LeaderlessClientOptions,
  type LeaderlessNode,
  type LeaderlessNodeOptions,
  startLeaderlessNode,
} from "../src/index.ts";
import { DEFAULT_SIZES, type Sizes } from "../src/stored-replica.ts";

export const NODES: readonly string[] = ["n1", "n2", "n3"];
const MAX_DISK_DELAY_MS = 20;

interface Options {
  readonly seed?: string | number;
  readonly sizes?: Sizes;
  readonly maxMessageBytes?: number;
}

/** Real nodes on a virtual clock, an in-memory network and slow in-memory disks. */
export class VirtualStore {
  readonly clock: VirtualClock = new VirtualClock();
  readonly network: MemoryNetwork;
  readonly disks: Map<string, MemoryFileSystem> = new Map();
  readonly running: Map<string, { node: LeaderlessNode; transport: Transport }> = new Map();
  /** The time that each response of a node takes. The node still responds to pings. */
  readonly responseMs: Map<string, number> = new Map();
  readonly #random: Random;
  readonly #sizes: Sizes;

  constructor({ seed = 0, sizes = DEFAULT_SIZES, maxMessageBytes = 2 ** 24 }: Options = {}) {
    this.#random = seededRandom(seed).fork("store");
    this.#sizes = sizes;
    this.network = createMemoryNetwork(
      { maxMessageBytes, latencyMs: { min: 0, max: 3 } },
      { clock: this.clock, random: this.#random.fork("network") },
    );
  }

  /** Advances the clock until the promise settles. */
  run<T>(promise: Promise<T>): Promise<T> {
    return this.clock.until(promise);
  }

  async start(name: string, options: Partial<LeaderlessNodeOptions> = {}): Promise<void> {
    const disk = this.disks.get(name) ?? new MemoryFileSystem();
    this.disks.set(name, disk);
    disk.onOperation = async ({ operation }) => {
      if (operation === "sync") await pause(this.clock, this.#random.next() * MAX_DISK_DELAY_MS);
    };
    const transport = await this.connect(name);
    const starting = startLeaderlessNode(
      // A crash fails the writes in flight, which needs no warning.
      { directory: "/store", nodes: NODES, onFailure: () => {}, ...options },
      {
        transport,
        clock: this.clock,
        random: this.#random,
        fileSystem: disk,
        sizes: this.#sizes,
      },
    );
    this.running.set(name, { node: await this.run(starting), transport });
  }

  async stop(name: string): Promise<void> {
    const { node, transport } = this.running.get(name)!;
    this.running.delete(name);
    await this.run(node.stop());
    await this.run(transport.stop());
  }

  /** Cuts the power of these nodes together. With `tears`, parts of unsynced writes survive. */
  async crash(names: readonly string[], tears = false): Promise<void> {
    for (const name of names) this.disks.get(name)!.crash(tears ? this.#random : undefined);
    await this.run(Promise.all(names.map((name) => this.running.get(name)!.transport.stop())));
    for (const name of names) await this.stop(name);
  }

  async connect(name: string): Promise<Transport> {
    const transport = this.network.transport(name);
    await this.run(transport.start());
    const request = transport.request.bind(transport);
    transport.request = (peer, protocol, message, options = {}) => {
      const response = request(peer, protocol, message, options);
      const delayMs = this.responseMs.get(peer);
      if (delayMs === undefined) return response;
      const limitMs = options.maxTimeoutMs ?? options.timeoutMs ?? Infinity;
      return response.then(async (bytes) => {
        await pause(this.clock, Math.min(delayMs, limitMs), [options.signal]);
        options.signal?.throwIfAborted();
        if (delayMs > limitMs) throw new TransportError("timeout", `${peer} is too slow`);
        return bytes;
      });
    };
    return transport;
  }

  /** Creates a client that shares a node's transport, and sends writes to that node first. */
  clientAt(name: string, options: Partial<LeaderlessClientOptions> = {}): LeaderlessClient {
    const { transport } = this.running.get(name)!;
    const nodes = [name, ...NODES.filter((other) => other !== name)];
    return createLeaderlessClient({ nodes, ...options }, { transport, clock: this.clock });
  }
}
