import { pause, type Random, seededRandom } from "@quorate/runtime";
import { MemoryFileSystem, VirtualClock } from "@quorate/runtime/testing";
import { SlowLink } from "@quorate/servers/slow-link";
import { createTcpTransport, type TcpTransport } from "@quorate/transport/tcp";
import { expect, it } from "vitest";

/** 8 Mbit/s. */
const BYTES_PER_SECOND = 1_000_000;
const MAX_RUN_MS = 300_000;

/** A row sets up its processes, and returns work that checks its own result. */
interface Row {
  readonly name: string;
  readonly prepare: (lab: Lab) => Promise<() => Promise<unknown>>;
}

export interface Rows {
  /** `bytes` is the users' data that the work must move, summed over all links. */
  readonly transfers: readonly (Row & { readonly bytes: number })[];
  /** The work freezes or slows a node, and must finish without it within this much virtual time. */
  readonly freezes: readonly (Row & { readonly withinMs: number })[];
}

interface Dependencies {
  readonly transport: TcpTransport;
  readonly clock: VirtualClock;
  readonly random: Random;
  readonly fileSystem: MemoryFileSystem;
}

/** Processes with TCP transports, and a throttled link between each two, in virtual time. */
export class Lab {
  readonly clock: VirtualClock = new VirtualClock();
  readonly link: SlowLink = new SlowLink(this.clock, Infinity);
  readonly #transports: { transport: TcpTransport; port: number }[] = [];
  readonly #limits = new Map<string, number>();
  readonly #shared = new Set<string>();
  readonly #cleanups: (() => unknown)[] = [];

  /** Returns the dependencies of a new process. Its transport has started, and knows all others. */
  async process(name: string, transportOptions: object = {}): Promise<Dependencies> {
    const { clock, link } = this;
    const random = seededRandom(name);
    const options = {
      clusterId: "lab",
      nodeId: name,
      listen: { port: 0 },
      flushTimeoutMs: 0,
      drainTimeoutMs: 0,
    };
    const transport = createTcpTransport({ ...options, ...transportOptions }, { clock, random });
    await transport.start();
    const { port } = transport.address;
    const others = [...this.#transports];
    this.#transports.push({ transport, port });
    for (const other of others) {
      const { nodeId } = other.transport;
      const rate = (): number =>
        this.#limits.get(name) ?? this.#limits.get(nodeId) ?? link.bytesPerSecond;
      const medium = (): string | undefined =>
        [name, nodeId].find((each) => this.#shared.has(each));
      transport.addPeer(nodeId, await link.open(other.port, rate, medium));
      other.transport.addPeer(name, await link.open(port, rate, medium));
    }
    return { transport, clock, random, fileSystem: new MemoryFileSystem() };
  }

  /** Stops all bytes to and from a process. Its connections stay open. */
  freeze(name: string): void {
    this.limit(name, 0);
  }

  /** Gives the links of one process another bandwidth. */
  limit(name: string, bytesPerSecond: number): void {
    this.#limits.set(name, bytesPerSecond);
  }

  /** Gives one process a bandwidth that all of its links share. */
  share(name: string, bytesPerSecond: number): void {
    this.limit(name, bytesPerSecond);
    this.#shared.add(name);
  }

  /** Runs `cleanup` at the end, before those that were added earlier. */
  defer(cleanup: () => unknown): void {
    this.#cleanups.unshift(cleanup);
  }

  /** Prepares a row on unlimited links, and measures its work on slow ones. */
  async measure({ prepare }: Row): Promise<{ bytes: number; ms: number }> {
    const { clock, link } = this;
    try {
      const work = await this.#run(prepare(this));
      link.bytesPerSecond = BYTES_PER_SECOND;
      link.bytesCarried = 0;
      const startMs = clock.now();
      await this.#run(work());
      return { bytes: link.bytesCarried, ms: clock.now() - startMs };
    } finally {
      link.bytesPerSecond = Infinity;
      this.#limits.clear();
      for (const cleanup of this.#cleanups) await this.#run(cleanup());
      await this.#run(Promise.all(this.#transports.map(({ transport }) => transport.stop())));
      link[Symbol.dispose]();
    }
  }

  #run<T>(work: T): Promise<Awaited<T>> {
    const expiry = pause(this.clock, MAX_RUN_MS).then(() => {
      throw new Error(`unfinished after ${MAX_RUN_MS} ms and ${this.link.bytesCarried} bytes`);
    });
    return this.link.until(Promise.race([work, expiry]));
  }
}

export function slowLinkCases({ transfers, freezes }: Rows): void {
  for (const row of transfers) {
    it(`${row.name} takes at most twice its bytes`, async () => {
      const { bytes } = await new Lab().measure(row);
      expect(bytes).toBeGreaterThan(row.bytes / 2);
      expect(bytes).toBeLessThanOrEqual(2 * row.bytes);
    });
  }

  for (const row of freezes) {
    it(`${row.name} leaves the failing node within ${row.withinMs} ms`, async () => {
      expect((await new Lab().measure(row)).ms).toBeLessThanOrEqual(row.withinMs);
    });
  }
}
