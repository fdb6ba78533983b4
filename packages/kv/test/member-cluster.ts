import type { Committed, StateMachine } from "@quorate/replication";
import {
  type Consensus,
  type Member,
  type MemberOptions,
  startMember,
} from "@quorate/replication/member";
import { seededRandom } from "@quorate/runtime";
import { MemoryFileSystem, VirtualClock } from "@quorate/runtime/testing";
import { createMemoryNetwork, type MemoryNetwork } from "@quorate/transport";
import { onTestFinished } from "vitest";

/** Records every command as a string. */
export class Lines implements StateMachine {
  lines: string[] = [];

  apply(entries: readonly Committed[]): Uint8Array[] {
    for (const { command } of entries) this.lines.push(Buffer.from(command).toString());
    return entries.map(() => new Uint8Array());
  }

  snapshot(): AsyncIterable<Uint8Array> {
    const bytes = Buffer.from(JSON.stringify(this.lines));
    return (async function* () {
      yield bytes;
    })();
  }

  async restore(chunks: AsyncIterable<Uint8Array>): Promise<void> {
    const all: Uint8Array[] = [];
    for await (const chunk of chunks) all.push(chunk);
    this.lines = JSON.parse(Buffer.concat(all).toString()) as string[];
  }
}

/** Members on a virtual clock and an in-memory network, each with its own in-memory disk. */
export class MemberCluster {
  readonly clock: VirtualClock = new VirtualClock();
  readonly network: MemoryNetwork;
  readonly running: Map<string, Member<Lines>> = new Map();
  /** While set, no leader proposes a cluster ID, as in an early release. */
  withholdsClusterId = false;
  readonly #consensus: Consensus;
  readonly #seed: string;
  readonly #disks = new Map<string, MemoryFileSystem>();
  #starts = 0;

  constructor(consensus: Consensus, seed: string = "members") {
    this.#consensus = consensus;
    this.#seed = seed;
    this.network = createMemoryNetwork(
      { latencyMs: { min: 1, max: 5 } },
      { clock: this.clock, random: seededRandom(seed) },
    );
    onTestFinished(async () => {
      for (const address of Array.from(this.running.keys())) await this.stop(address);
    });
  }

  disk(address: string): MemoryFileSystem {
    const disk = this.#disks.get(address) ?? new MemoryFileSystem();
    this.#disks.set(address, disk);
    return disk;
  }

  wipe(address: string): void {
    this.#disks.delete(address);
  }

  /** Starts a node without advancing the clock. */
  async launch(
    address: string,
    options: Partial<MemberOptions> = {},
    consensus: Consensus = this.#consensus,
  ): Promise<Member<Lines>> {
    const member = await startMember(
      { directory: "/data", listen: address, ...options },
      {
        consensus: this.#withholding(consensus),
        machine: new Lines(),
        clock: this.clock,
        random: seededRandom(`${this.#seed}/${this.#starts++}`),
        fileSystem: this.disk(address),
        createTransport: (name) => this.network.transport(name),
      },
    );
    this.running.set(address, member);
    return member;
  }

  start(...args: Parameters<MemberCluster["launch"]>): Promise<Member<Lines>> {
    return this.clock.until(this.launch(...args));
  }

  /** Starts the initial voters one after another, and commits the line "first". */
  async create(peers: readonly string[], options: Partial<MemberOptions> = {}): Promise<void> {
    for (const address of peers) await this.start(address, { peers, ...options });
    await this.write(peers[0]!, "first");
  }

  node(address: string): Member<Lines> {
    return this.running.get(address)!;
  }

  async stop(address: string): Promise<void> {
    await this.clock.until(this.node(address).stop());
    this.running.delete(address);
  }

  get leader(): string {
    return [...this.running.values()].find(({ log }) => log.status().role === "leader")!.address;
  }

  async write(address: string, line: string): Promise<void> {
    const options = { forward: true, timeoutMs: 20_000 };
    const outcome = await this.clock.until(
      this.node(address).log.propose(Buffer.from(line), options),
    );
    if (outcome.kind !== "committed") throw new Error(`${outcome.kind}: ${outcome.reason}`);
  }

  async read(address: string): Promise<string[]> {
    const reading = this.node(address).log.read(({ lines }) => [...lines], { timeoutMs: 20_000 });
    return (await this.clock.until(reading)).value;
  }

  #withholding(consensus: Consensus): Consensus {
    return {
      name: consensus.name,
      createNode: (options, dependencies) => {
        const node = consensus.createNode(options, dependencies);
        node.withholdsClusterId = () => this.withholdsClusterId;
        return node;
      },
    };
  }
}
