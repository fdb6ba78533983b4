import { ReplicationError, type SessionOptions } from "@quorate/replication";
import type { ConsensusNode, NodeMetrics } from "@quorate/replication/driver";
import { type FileSystem, FileSystemError, integerBetween, pick } from "@quorate/runtime";
import {
  isDiskError,
  type NodeEnvironment,
  type SimulatedNode,
  type SwarmContext,
  type SwarmRun,
} from "@quorate/simulation";
import { currentLeader, ElectionSafety } from "../leaders.ts";
import { LedgerClient, type SeenByClients } from "./ledger-client.ts";
import { DurableLedger, LedgerOracle, WatchedLedger } from "./ledger-oracle.ts";
import { useLiveSnapshots } from "./live-snapshots.ts";
import { isFinishedSnapshot } from "./rough-disk.ts";
import { LARGE_BYTES, Troubles } from "./troubles.ts";

/** The program that runs on each simulated node. */
export interface LedgerNode<L extends ConsensusNode<WatchedLedger> = ConsensusNode<WatchedLedger>> {
  readonly log: L;
  readonly machine: WatchedLedger;
  stop(): Promise<void>;
}

/** Coverage counters that all algorithms report. */
export const LEDGER_COVERAGE = [
  "elections",
  "snapshots taken",
  "snapshots received",
  "snapshots resumed",
  "snapshots over limited bandwidth",
  "restarts",
  "failed storages",
  "damage found",
  "retried commands",
  "unknown outcomes",
  "sessions expired",
  "linearizable reads",
  "rough disks",
  "snapshots without room",
  "starts that were stopped",
  "overloaded proposals",
] as const;

type SnapshotCounts = Pick<
  NodeMetrics,
  "snapshotsTaken" | "snapshotsReceived" | "snapshotsResumed"
>;

type Coverage =
  | (typeof LEDGER_COVERAGE)[number]
  | "lost data"
  | "wipes that look like a new cluster";

/** Node options that all algorithms share. */
export interface LedgerSettings {
  readonly directory: string;
  readonly electionTimeoutMs: number;
  readonly heartbeatMs: number;
  readonly snapshotAfterBytes: number;
  readonly catchUpEntries: number;
  readonly catchUpBytes?: number;
  readonly maxSnapshotBytesPerSecond?: number;
  readonly maxUncommittedBytes: number;
  readonly maxInflightBytes: number;
  readonly maxAppendBytes: number;
  readonly sessions: SessionOptions;
}

/** Limit on a leader's in-flight and uncommitted bytes, small enough for floods to reach it. */
const MAX_BYTES_IN_FLIGHT = 20_000;
/**
 * Limit on bytes waiting for a node's disk. It leaves room for entries from several successive
 * leaders.
 */
export const MAX_LOG_BYTES: number = 8 * MAX_BYTES_IN_FLIGHT;
const CATCH_UP_BYTES = 20_000;
/** Low enough that a snapshot is sent in several pieces. */
const SNAPSHOT_BYTES_PER_SECOND = 100_000;
/** Maximum bytes of large commands in a log at the end of a run, even if a follower lagged. */
const MAX_FINAL_LOG_BYTES = 6 * CATCH_UP_BYTES;

/** Creates a node on a simulated machine's disk, without starting it. */
export type CreateLedgerLog<L extends ConsensusNode<WatchedLedger>> = (
  environment: NodeEnvironment,
  settings: LedgerSettings,
  machine: WatchedLedger,
  boots: { readonly isFirst: boolean; readonly bootstrap: boolean | undefined },
) => L | Promise<L>;

/**
 * Simulates a replicated log on faulty disks, with clients that append to a ledger. All nodes must
 * agree line by line. Each acknowledged command must appear once, at the acknowledged position. A
 * linearizable read must see every line that any client saw earlier.
 */
export class LedgerRun<L extends ConsensusNode<WatchedLedger>> implements SwarmRun<LedgerNode<L>> {
  /** False in a subclass that changes the voters, because any node may then be the only one. */
  protected readonly mayDestroyData: boolean = true;
  readonly #context: SwarmContext<LedgerNode<L>>;
  readonly #createLog: CreateLedgerLog<L>;
  readonly #oracle = new LedgerOracle();
  readonly #seen: SeenByClients = { lines: 0, newLine: undefined };
  readonly #electionSafety = new ElectionSafety();
  readonly #snapshots = new Map<LedgerNode<L>, SnapshotCounts>();
  readonly #snapshotAfterBytes: number;
  readonly #maxSessions: number;
  readonly #booted = new Set<string>();
  readonly #hadLeader = new Set<string>();
  /** Whether the state machines persist their own state. */
  readonly #isDurable: boolean;
  readonly #ledgers = new Map<string, DurableLedger>();
  readonly #hasLargeCommands: boolean;
  readonly #isBootstrapGiven: boolean;
  readonly #isThrottled: boolean;
  readonly #hasLimitedBandwidth: boolean;
  readonly #troubles: Troubles;
  #operationsAtHealing: number | undefined;

  constructor(context: SwarmContext<LedgerNode<L>>, createLog: CreateLedgerLog<L>) {
    this.#context = context;
    this.#createLog = createLog;
    this.#snapshotAfterBytes = integerBetween(context.random.fork("snapshots"), 1, 20) * 1_000;
    const shape = context.random.fork("shape");
    this.#isDurable = shape.next() < 0.25;
    this.#hasLargeCommands = shape.next() < 0.25;
    this.#isBootstrapGiven = shape.next() < 0.5;
    this.#troubles = new Troubles(context);
    // Under heavy writes, a leader that throttles snapshots would never let a follower catch up.
    const isMuchWritten = this.#hasLargeCommands || this.#troubles.areSnapshotsSlow;
    this.#isThrottled = shape.next() < 0.5 && !isMuchWritten;
    // With fewer sessions than clients, opening a session expires another client's.
    this.#maxSessions = context.random.fork("sessions").next() < 0.25 ? 4 : 10_000;
    const bandwidth = context.random.fork("bandwidth");
    this.#hasLimitedBandwidth = bandwidth.next() < 0.25;
    if (this.#hasLimitedBandwidth) {
      const bytesPerSecond = pick(bandwidth, [100_000, 1_000_000]);
      context.world.network.setFaults({ ...context.swarm.network, bytesPerSecond });
    }
  }

  async boot(environment: NodeEnvironment): Promise<LedgerNode<L>> {
    const { name, transport } = environment;
    await transport.start();
    const machine = this.#isDurable
      ? await this.#durableLedger(name, environment.fileSystem)
      : new WatchedLedger(name, this.#oracle);
    if (environment.random.fork("live snapshots").next() < 0.5) {
      useLiveSnapshots(machine, environment.clock);
    }
    this.#troubles.delayRestores(environment, machine);
    const settings = {
      directory: `/${name}`,
      electionTimeoutMs: 1_000,
      heartbeatMs: 100,
      snapshotAfterBytes: this.#snapshotAfterBytes,
      // With large commands, only `catchUpBytes` bounds the log.
      catchUpEntries: this.#hasLargeCommands ? 10_000 : 20,
      // On a slow link, the ledger outgrows any fixed allowance for the writes during a transfer.
      ...(!(this.#hasLargeCommands && this.#hasLimitedBandwidth) && {
        catchUpBytes: CATCH_UP_BYTES,
      }),
      ...(this.#isThrottled && { maxSnapshotBytesPerSecond: SNAPSHOT_BYTES_PER_SECOND }),
      maxUncommittedBytes: MAX_BYTES_IN_FLIGHT,
      maxInflightBytes: MAX_BYTES_IN_FLIGHT,
      maxAppendBytes: MAX_BYTES_IN_FLIGHT / 4,
      sessions: { maxSessions: this.#maxSessions },
    };
    const isFirst = !this.#booted.has(name);
    const bootstrap = this.#bootstrap(name);
    const boots = { isFirst, bootstrap };
    const create = async (ledger: WatchedLedger): Promise<L> =>
      this.#createLog(this.#troubles.on(environment), settings, ledger, boots);
    if (environment.random.fork("early").next() < 0.05) {
      const other =
        machine instanceof DurableLedger
          ? new DurableLedger(name, this.#oracle, machine.kept)
          : new WatchedLedger(name, this.#oracle);
      await this.#stopEarly(await create(other));
    }
    const log = await create(machine);
    await log.start();
    if (!isFirst) this.#cover("restarts");
    this.#booted.add(name);
    log.onFailure((error) => this.#failed(name, log, error));
    log.onLeader((leader, term) => {
      if (leader !== undefined) this.#hadLeader.add(name);
      if (leader === name) this.#leads(name, term);
    });
    return { log, machine, stop: () => log.stop() };
  }

  startUsers(): void {
    const { random, world } = this.#context;
    const thinkMs = pick(random.fork("think"), [20, 200, 1_000]);
    const patienceMs = pick(random.fork("patience"), [5_000, 300]);
    for (let number = 1; number <= 5; number++) {
      const name = `c${number}`;
      const commandBytes = this.#hasLargeCommands ? LARGE_BYTES : 0;
      const options = { thinkMs, patienceMs, commandBytes };
      const client = new LedgerClient(name, this.#context, this.#oracle, this.#seen, options);
      client.run().catch((error: unknown) => world.fail(error));
    }
    this.#troubles.run(this.mayDestroyData).catch((error: unknown) => world.fail(error));
  }

  check(): void {
    this.#troubles.check();
    for (const { instance } of this.#context.running()) {
      const now = instance!.log.metrics();
      const before = this.#snapshots.get(instance!);
      this.#cover("snapshots taken", now.snapshotsTaken - (before?.snapshotsTaken ?? 0));
      const received = now.snapshotsReceived - (before?.snapshotsReceived ?? 0);
      this.#cover("snapshots received", received);
      if (this.#hasLimitedBandwidth) this.#cover("snapshots over limited bandwidth", received);
      this.#cover("snapshots resumed", now.snapshotsResumed - (before?.snapshotsResumed ?? 0));
      this.#snapshots.set(instance!, now);
    }
  }

  /**
   * True once clients succeed again and every node of the core (the healed majority) has a line
   * that was proposed after healing.
   *
   * A node is exempt if the leader is outside the core and its link to that node is permanently
   * broken. Only the leader replicates, and it has a quorum without the node. If the node still
   * receives heartbeats, it has no reason to campaign. If it does not, the other nodes follow a
   * live leader and reject its campaign (pre-vote, §9.6, and §4.2.3 of the Raft dissertation). The
   * rules that stop a partitioned node from deposing a live leader also stop it from getting a
   * better one. Without them it would depose the leader repeatedly. Followers that forward entries
   * would help, but Raft's do not.
   */
  isSettled(core: readonly SimulatedNode<LedgerNode<L>>[]): boolean {
    const { newLine } = this.#seen;
    if (this.#operationsAtHealing === undefined) this.#troubles.heal(core);
    this.#admit(core);
    const hasCaughtUp = this.#troubles.hasCaughtUp(core);
    this.#operationsAtHealing ??= this.#context.operations;
    if (newLine === undefined || !hasCaughtUp) return false;
    if (this.#context.operations < this.#operationsAtHealing + 20) return false;
    return core.every(
      (node) =>
        node.state === "running" &&
        !this.#isLogTooLong(node.instance!) &&
        (node.instance!.machine.lines.length >= newLine ||
          this.#context.isBeyondReach(node, this.leader())),
    );
  }

  describe(node: LedgerNode<L>): string {
    const { log, machine } = node;
    const { role, leader, term, commitIndex, appliedIndex, lastIndex, ...more } = log.status();
    return [
      `${role} of term ${term}, leader ${leader}, ${machine.lines.length} lines`,
      `commit ${commitIndex}, applied ${appliedIndex}, last ${lastIndex}, ${JSON.stringify(more)}`,
      ...log.explain(),
      ...(this.#isLogTooLong(node) ? ["the log is not being compacted"] : []),
    ].join("; ");
  }

  leader(): string | undefined {
    return currentLeader(this.#context.running());
  }

  checkEnd(core: readonly SimulatedNode<LedgerNode<L>>[]): void {
    if (this.#oracle.length < this.#seen.lines) {
      throw new Error(`${this.#seen.lines} lines were acknowledged, ${this.#oracle.length} exist`);
    }
    if (core.length === 0) throw new Error("no node is left");
  }

  /**
   * Only finished snapshots may be corrupted: there, corruption cannot be mistaken for a torn
   * write.
   */
  mayRot(_node: string, path: string): boolean {
    return isFinishedSnapshot(path);
  }

  onStartFailed({ name }: SimulatedNode, error: unknown): "retry" | "leave" {
    if (isDiskError(error)) return "retry";
    const wasDamaged = this.#context.world.faultAtlas.damaged.has(name);
    if (isDataLoss(error) && wasDamaged) {
      this.#cover("lost data");
      return "leave";
    }
    if (!(isCorruption(error) && wasDamaged)) {
      throw new Error(`${name} could not start`, { cause: error });
    }
    this.#cover("damage found");
    return "leave";
  }

  /** Stops a node while it starts. The start must fail, and the node must do nothing afterwards. */
  async #stopEarly(log: L): Promise<void> {
    const starting = log.start().then(
      () => "running",
      (error: unknown) => {
        if (error instanceof ReplicationError && error.code === "stopped") return "stopped";
        throw error;
      },
    );
    await log.stop();
    if ((await starting) === "running") throw new Error("a node runs that was stopped");
    this.#cover("starts that were stopped");
  }

  /**
   * Models an operator who either states at each start whether the disk was replaced, or never does
   * before the faults end. That includes a wiped node that is a majority together with the nodes
   * that have never had a leader, which looks like a new cluster.
   */
  #bootstrap(name: string): boolean | undefined {
    const { world, core, swarm } = this.#context;
    const { damaged } = world.faultAtlas;
    const blank = swarm.names.filter((each) => damaged.has(each) || !this.#hadLeader.has(each));
    const looksNew = damaged.has(name) && 2 * blank.length > swarm.names.length;
    if (looksNew) this.#cover("wipes that look like a new cluster");
    const isGiven = this.#isBootstrapGiven || core !== undefined;
    return isGiven ? !damaged.has(name) : undefined;
  }

  /**
   * Restarts with `bootstrap: true` any node that waits for absent peers to confirm that it is new.
   */
  #admit(core: readonly SimulatedNode<LedgerNode<L>>[]): void {
    for (const { name, instance } of core) {
      const waits = instance?.log.explain().some((reason) => reason.includes("does not vote yet"));
      if (waits) this.#context.replace(name, (each) => each === instance);
    }
  }

  /**
   * Reopens a node's durable ledger. If the marker file is missing, the disk was replaced and the
   * ledger starts empty.
   */
  async #durableLedger(name: string, disk: FileSystem): Promise<DurableLedger> {
    const directory = `/${name}-ledger`;
    let kept = this.#ledgers.get(name)?.kept;
    try {
      await (await disk.open(`${directory}/mark`)).close();
    } catch (error) {
      if (!(error instanceof FileSystemError && error.code === "not-found")) throw error;
      await disk.makeDirectory(directory);
      await (await disk.open(`${directory}/mark`, { create: "new" })).close();
      await disk.syncDirectory(directory);
      kept = undefined;
    }
    const ledger = new DurableLedger(name, this.#oracle, kept);
    this.#ledgers.set(name, ledger);
    return ledger;
  }

  /** The bound holds only eventually, because the log grows while a snapshot is being written. */
  #isLogTooLong({ log, machine }: LedgerNode<L>): boolean {
    if (!this.#hasLargeCommands) return false;
    const bytes = machine.bytesFrom(log.status().firstIndex);
    if (bytes <= MAX_FINAL_LOG_BYTES + this.#snapshotAfterBytes) return false;
    // The last snapshot may have failed for lack of space, and the next one is backing off.
    return !log.explain().some((reason) => reason.includes("no snapshot can be"));
  }

  #leads(name: string, term: number): void {
    this.#cover("elections");
    this.#electionSafety.leads(name, term);
  }

  /** Models a supervisor that restarts a process after a storage failure. */
  #failed(name: string, log: L, error: ReplicationError): void {
    const { world } = this.#context;
    const wasDamaged = world.faultAtlas.damaged.has(name);
    if (isDataLoss(error) && wasDamaged) {
      this.#cover("lost data"); // A restart would fail in the same way.
      return;
    }
    // A received snapshot can be corrupted before it is restored.
    const isFromCorruption = wasDamaged && isCorruption(error.cause);
    const isFromDisk = isDiskError(error) && !isSnapshotWriteError(error);
    if (error.code !== "storage-failed" || !(isFromCorruption || isFromDisk))
      return world.fail(error);
    this.#cover("failed storages");
    this.#context.replace(name, (instance) => instance.log === log);
  }

  #cover(name: Coverage, by: number = 1): void {
    this.#context.cover(name, by);
  }
}

function isCorruption(error: unknown): boolean {
  return error instanceof ReplicationError && error.code === "damaged";
}

function isDataLoss(error: unknown): boolean {
  return error instanceof ReplicationError && error.code === "data-lost";
}

/** A failed snapshot write must not stop a node, because the log still holds the same data. */
function isSnapshotWriteError(error: unknown): boolean {
  if (error instanceof FileSystemError) return error.path.endsWith(".part");
  return error instanceof Error && isSnapshotWriteError(error.cause);
}
