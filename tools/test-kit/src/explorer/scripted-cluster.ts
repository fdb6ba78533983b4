import {
  type ChangeEnd,
  type ConfirmedRead,
  type Entry,
  payloadOf,
} from "@quorate/replication/internal";
import type { MembershipChange } from "@quorate/replication/driver";
import { type Random, seededRandom } from "@quorate/runtime";
import type { ClusterHistory } from "./conditions/cluster-history.ts";
import {
  type ExploredAlgorithm,
  type ExploredCore,
  type ExploredMessage,
  nodeNames,
  TIMING,
} from "./explored-algorithm.ts";
import { ExploredCluster } from "./explored-cluster.ts";
import type { Envelope, Input, Output } from "./explored-node.ts";
import type { ExploredDisk } from "./storage/explored-disk.ts";

/** An `ExploredCluster` with a network, for tests and schedulers that call the cores directly. */
export class ScriptedCluster<
  Message extends ExploredMessage,
  Core extends ExploredCore,
  Disk extends ExploredDisk,
> {
  /** All nodes. */
  readonly voters: readonly string[];
  /** The initial voters. */
  readonly initial: readonly string[];
  /** Messages in flight, in the order in which they were sent. */
  network: Envelope<Message>[] = [];
  /** Every message so far. */
  readonly sent: Envelope<Message>[] = [];
  /** The snapshots that wait for `transferSnapshots`. */
  snapshotsToSend: Envelope[] = [];
  /** These three hold each node's output since it started. */
  readonly applied = new Map<string, Map<number, Entry>>();
  readonly reads = new Map<string, ConfirmedRead[]>();
  readonly abandonedReads = new Map<string, number[]>();
  readonly changesEnded: ChangeEnd[] = [];
  /** Whether writes complete as soon as they are issued. */
  disksAreFast = true;
  /** Whether a message arrives at all. */
  delivers: (envelope: Envelope<Message>) => boolean = () => true;
  readonly #cluster: ExploredCluster;
  /** For each quiescent node, the cores of its peers as it last saw them. */
  readonly #knownPeers = new Map<string, Map<string, Core>>();
  #changes = 0;

  /** @param options Replace the defaults of the cores. */
  constructor(
    algorithm: ExploredAlgorithm,
    size: number,
    options: object,
    seed: string,
    initial: number,
  ) {
    const setup = { nodes: size, voters: initial, durableMachines: false, options };
    this.#cluster = new ExploredCluster(algorithm, setup, (id): Random =>
      seededRandom(`${seed}/${id}`),
    );
    this.voters = nodeNames(size);
    this.initial = nodeNames(initial);
    for (const id of this.voters) this.#forget(id);
  }

  get history(): ClusterHistory {
    return this.#cluster.history;
  }

  get leaders(): string[] {
    return this.voters.filter((id) => this.core(id).role === "leader");
  }

  core(id: string): Core {
    return this.#cluster.nodes.get(id)!.core as Core;
  }

  disk(id: string): Disk {
    return this.#cluster.nodes.get(id)!.disk as Disk;
  }

  /** Turns the conditions off, for a test that invents messages or the contents of disks. */
  allowForgery(): this {
    this.#cluster.stopChecking();
    return this;
  }

  /** Restarts a node from its disk. Pending writes are lost. */
  boot(id: string): void {
    this.#forget(id);
    this.#step(id, { action: "restarts" });
  }

  /** Restarts a node with an empty disk. */
  wipe(id: string): void {
    this.#forget(id);
    this.#cluster.wipe(id);
  }

  /** Passes an input to a node's core, and processes the output. */
  act<T>(id: string, input: (core: Core) => T): T {
    let result!: T;
    this.#step(id, { action: "calls", call: (core) => (result = input(core as Core)) });
    return result;
  }

  /** Completes a node's oldest `count` pending writes. */
  completeWrites(id: string, count: number = Infinity): void {
    for (let done = 0; done < count && this.disk(id).pending.length > 0; done++)
      this.#step(id, { action: "writes" });
  }

  deliver(envelope: Envelope<Message>): void {
    const { from, to, message } = envelope;
    if (this.delivers(envelope)) this.#step(to, { action: "receives", from, message });
  }

  /** Delivers the messages in flight, and any that they trigger, until none are left. */
  settle(): void {
    for (let next = this.network.shift(); next; next = this.network.shift()) this.deliver(next);
  }

  /** Sets `delivers`, and wakes quiescent nodes. */
  connect(delivers: (envelope: Envelope<Message>) => boolean): void {
    this.delivers = delivers;
    for (const id of this.voters) this.act(id, (core) => core.wake?.());
  }

  /** Also wakes a quiescent node if one of its peers is unreachable or has restarted. */
  tick(id: string, ms: number): void {
    const known = this.#knownPeers.get(id)!;
    const silent = this.core(id).quiescentWith?.filter((peer) => {
      const hasRestarted = known.has(peer) && known.get(peer) !== this.core(peer);
      known.set(peer, this.core(peer));
      return hasRestarted || !this.delivers({ from: peer, to: id } as Envelope<Message>);
    });
    this.act(id, (core) => (silent?.length ? core.wake!(ms) : core.tick(ms)));
  }

  /** Advances time on all nodes in steps, and delivers the messages after each step. */
  run(ms: number, stepMs: number = TIMING.heartbeatMs): void {
    for (let passed = 0; passed < ms; passed += stepMs) {
      for (const id of this.voters) this.tick(id, stepMs);
      this.settle();
    }
  }

  /** Advances time so that `id` campaigns first. */
  elect(id: string): void {
    const { electionTimeoutMs, heartbeatMs } = TIMING;
    for (const other of this.voters) {
      if (other !== id) this.act(other, (core) => core.tick(electionTimeoutMs - 1));
    }
    for (
      let ms = 0;
      this.core(id).role === "follower" && ms < 3 * electionTimeoutMs;
      ms += heartbeatMs
    )
      this.tick(id, heartbeatMs);
    this.settle();
  }

  propose(id: string, text: string): number | "overloaded" | undefined {
    return this.act(id, (core) => core.propose(bytes(text)));
  }

  /** Starts a read, whose result the conditions check. */
  read(id: string): void {
    this.#step(id, { action: "reads" });
  }

  /** Changes are numbered from 1. The result appears in `changesEnded`. */
  reconfigure(
    id: string,
    change: MembershipChange,
    force: boolean = false,
  ): "begun" | "overloaded" | undefined {
    return this.act(id, (core) => core.reconfigure(++this.#changes, change, force));
  }

  /** The ID of the latest change. */
  get lastChange(): number {
    return this.#changes;
  }

  /** Takes a snapshot of a node's applied entries, and compacts its log. */
  compact(id: string, keepEntries: number): void {
    this.#step(id, { action: "compacts", keepEntries });
  }

  /** Performs the requested snapshot transfers. Each arrives completely or not at all. */
  transferSnapshots(arrives: boolean): void {
    for (const { from, to, message } of this.snapshotsToSend.splice(0)) {
      if (arrives) this.#step(to, { action: "receives", from, message });
      this.#step(from, { action: arrives ? "ends-sending" : "fails-sending" });
    }
  }

  /** The commands that a node has applied, in order. */
  appliedBy(id: string): string[] {
    return [...this.applied.get(id)!.values()].filter(({ kind }) => kind === "command").map(textOf);
  }

  /** All messages of one type that were sent so far. */
  sentOf<T extends Message["type"]>(type: T): Envelope<Extract<Message, { type: T }>>[] {
    return this.sent.filter(({ message }) => message.type === type) as never;
  }

  /** Records the output of a step. */
  protected collect(id: string, _input: Input, { sent, readies, changesEnded }: Output): void {
    for (const envelope of sent) {
      if (envelope.message.type === "snapshot") {
        this.snapshotsToSend.push(envelope);
      } else {
        this.network.push(envelope as Envelope<Message>);
        this.sent.push(envelope as Envelope<Message>);
      }
    }
    for (const { committed, firstCommittedIndex, reads, abandonedReads } of readies) {
      [...committed].forEach((entry, at) =>
        this.applied.get(id)!.set(firstCommittedIndex + at, entry),
      );
      for (const read of reads) this.reads.get(id)!.push(read);
      for (const read of abandonedReads) this.abandonedReads.get(id)!.push(read);
    }
    for (const end of changesEnded) this.changesEnded.push(end);
  }

  #step(id: string, input: Input): void {
    this.collect(id, input, this.#cluster.step(id, input));
    if (this.#cluster.nodes.get(id)!.hasTasks) this.#step(id, { action: "finishes" });
    if (this.disksAreFast) this.completeWrites(id);
  }

  #forget(id: string): void {
    this.applied.set(id, new Map());
    this.reads.set(id, []);
    this.abandonedReads.set(id, []);
    this.#knownPeers.set(id, new Map());
    this.snapshotsToSend = this.snapshotsToSend.filter(({ from }) => from !== id);
  }
}

export function bytes(text: string): Uint8Array {
  return new TextEncoder().encode(text);
}

export function textOf(entry: Entry): string {
  return new TextDecoder().decode(payloadOf(entry));
}
