import type { StateMachine } from "@quorate/replication";
import type { ConsensusNode } from "@quorate/replication/driver";
import { createMemoryNetwork, type MemoryNetwork, type Transport } from "@quorate/transport";
import { type Clock, type FileSystem, type Random, seededRandom } from "@quorate/runtime";
import { MemoryFileSystem, VirtualClock } from "@quorate/runtime/testing";
import { skipPreallocation } from "./skip-preallocation.ts";

/** Virtual time advances in steps of this size. A wait fails after `MAX_STEPS` of them. */
const STEP_MS = 10;
const MAX_STEPS = 3_000;

export interface Member<S extends StateMachine, N extends ConsensusNode<S>> {
  readonly name: string;
  readonly log: N;
  readonly machine: S;
  readonly disk: MemoryFileSystem;
  readonly transport: Transport;
  stop(): Promise<void>;
}

/** The dependencies from which a test creates one node. */
export interface NodeParts<S extends StateMachine> {
  readonly name: string;
  readonly voters: readonly string[];
  readonly machine: S;
  readonly transport: Transport;
  readonly disk: FileSystem;
  readonly clock: Clock;
  readonly random: Random;
}

/** A cluster of any consensus algorithm, with a virtual clock and in-memory network and disks. */
export class VirtualCluster<S extends StateMachine, N extends ConsensusNode<S>> {
  readonly clock = new VirtualClock();
  readonly members: Member<S, N>[] = [];
  readonly network: MemoryNetwork;
  readonly #createMachine: () => S;
  readonly #createNode: (parts: NodeParts<S>) => N;
  readonly #voters: readonly string[];
  #boots = 0;

  constructor(
    size: number,
    createMachine: () => S,
    createNode: (parts: NodeParts<S>) => N,
    delayMs: number = 0,
  ) {
    this.#voters = Array.from({ length: size }, (_, at) => `n${at + 1}`);
    this.#createMachine = createMachine;
    this.#createNode = createNode;
    this.network = createMemoryNetwork(
      { latencyMs: { min: delayMs, max: delayMs } },
      { clock: this.clock, random: seededRandom("network") },
    );
  }

  async start(createDisk?: () => MemoryFileSystem): Promise<this> {
    for (const name of this.#voters) await this.boot(name, createDisk?.());
    return this;
  }

  /**
   * Starts a node. Pass its previous `disk` to restart it. `whileStarting` is called before the
   * start completes. `voters` overrides the initial voters that the node is configured with.
   */
  async boot(
    name: string,
    disk: MemoryFileSystem = new MemoryFileSystem(),
    whileStarting: (log: N) => void = () => {},
    voters: readonly string[] = this.#voters,
  ): Promise<Member<S, N>> {
    const transport = this.network.transport(name);
    await transport.start();
    const machine = this.#createMachine();
    const log = this.#createNode({
      name,
      voters,
      machine,
      transport,
      disk,
      clock: this.clock,
      random: seededRandom(`boot ${this.#boots++}`),
    });
    const starting = log.start();
    whileStarting(log);
    await starting.catch(async (error: unknown) => {
      await transport.stop(); // Frees the node name for the next start.
      throw error;
    });
    const stop = async (): Promise<void> => {
      try {
        await log.stop();
      } finally {
        await transport.stop();
      }
    };
    const member = { name, log, machine, disk, transport, stop };
    const at = this.members.findIndex((known) => known.name === name);
    this.members.splice(at === -1 ? this.members.length : at, at === -1 ? 0 : 1, member);
    return member;
  }

  isolate(name: string): void {
    for (const other of this.members.map((member) => member.name)) {
      if (other !== name) this.network.partition(name, other);
    }
  }

  heal(): void {
    this.network.heal();
  }

  pass(ms: number): Promise<void> {
    return this.clock.advance(ms);
  }

  /** Advances the clock until `holds` returns true. */
  async until(holds: () => boolean): Promise<void> {
    for (let step = 0; !holds(); step++) {
      if (step > MAX_STEPS) throw new Error(`timed out waiting for ${String(holds)}`);
      await this.pass(STEP_MS);
    }
  }

  /** Advances the clock until `promise` settles, and returns its result. */
  async settled<T>(promise: Promise<T>): Promise<T> {
    let isSettled = false;
    const settle = (): void => void (isSettled = true);
    promise.then(settle, settle);
    await this.until(() => isSettled);
    return promise;
  }

  /** Advances the clock until there is a leader. */
  async leader(): Promise<Member<S, N>> {
    const leads = (): Member<S, N> | undefined =>
      this.members.find(({ log }) => log.status().role === "leader");
    await this.until(() => leads() !== undefined);
    return leads()!;
  }

  async stop(): Promise<void> {
    await Promise.all(this.members.map((member) => member.stop()));
  }
}

/** Returns a disk without preallocated space, which makes it quick to copy and to restart from. */
export function smallDisk(): MemoryFileSystem {
  const disk = new MemoryFileSystem();
  skipPreallocation(disk);
  return disk;
}
