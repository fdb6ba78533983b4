import type { MemberStatus } from "@quorate/replication/driver";
import type { TransportStream } from "@quorate/transport";
import { integerBetween, pause, pick, type Random } from "@quorate/runtime";
import type { NodeEnvironment, SimulatedNode, SwarmContext } from "@quorate/simulation";
import { currentLeader } from "../leaders.ts";
import type { WatchedLedger } from "./ledger-oracle.ts";
import type { LedgerNode } from "./ledger-run.ts";
import { isFinishedSnapshot, RoughDisk, SLOW_SNAPSHOT_MS, TROUBLES } from "./rough-disk.ts";

/** Size of a large command. A few of them reach `snapshotAfterBytes`. */
export const LARGE_BYTES = 400;
/** Commands proposed concurrently in each burst of a flood. */
const FLOOD = 20;
/** Long enough to lose a response that waits for a slow disk, and too short for an election. */
const CUT_OFF_MS = 300;
/** Minimum time for which writes outpace a snapshot. The receiver is down for the first half. */
const OUTRUN_MS = 8_000;
/** The state size that a slow disk can receive within `OUTRUN_MS`. */
const OUTRUN_BYTES = 150_000;
const WINDOW_MS = 10_000;
/**
 * Maximum unfinished snapshots per disk in `WINDOW_MS`, given that nodes back off after a failure.
 */
const MAX_UNFINISHED = 40;
const SCENARIOS = [
  "none",
  "early wipe",
  "wipe",
  "corrupt snapshot",
  "interrupted transfer",
  "overtaken restore",
  "slow leader",
  "full follower",
  "re-election",
  "re-election", // Twice, because only clusters of three can run it.
] as const;

/**
 * Injects faults in addition to the simulator's own: disks that are full or slow only for snapshots
 * or only for the log, under more writes than they can absorb.
 */
export class Troubles {
  readonly #context: SwarmContext<LedgerNode>;
  readonly #disks: ReadonlyMap<string, RoughDisk>;
  readonly #isRough: boolean;
  /**
   * Whether a snapshot sent after healing is so slow that many writes arrive during the transfer.
   */
  readonly areSnapshotsSlow: boolean;
  /** Followers that have been seen in normal log replication since healing. */
  readonly #caughtUp = new Set<string>();
  readonly #unfinished = new Map<string, number>();
  /** The node whose next restore lasts until it has received another snapshot. */
  #slowRestore: string | undefined;
  #windowEndMs = WINDOW_MS;
  #floods = 0;
  #isOutrunUntilMs = 0;

  constructor(context: SwarmContext<LedgerNode>) {
    this.#context = context;
    const { names } = context.swarm;
    this.#disks = new Map(names.map((name) => [name, new RoughDisk(() => this.#cutOff(name))]));
    const shape = context.random.fork("troubles");
    this.#isRough = shape.next() < 0.5;
    this.areSnapshotsSlow = shape.next() < 0.2;
  }

  /** Returns the node's environment with its disk wrapped for fault injection. */
  on(environment: NodeEnvironment): NodeEnvironment {
    const { name, fileSystem, clock } = environment;
    this.#watchTransfers(environment);
    return { ...environment, fileSystem: this.#disks.get(name)!.mount(fileSystem, clock) };
  }

  /** Lets this class delay a restore of `machine`. */
  delayRestores({ name, clock }: NodeEnvironment, machine: WatchedLedger): void {
    const restore = machine.restore.bind(machine);
    machine.restore = async (chunks) => {
      const log = this.#context.running().find((node) => node.name === name)?.instance?.log;
      if (log && name === this.#slowRestore && !this.#context.core) {
        this.#slowRestore = undefined;
        const before = log.metrics().snapshotsReceived;
        const received = (): number => log.metrics().snapshotsReceived - before;
        await this.#leaveBehind(name);
        while (received() === 0 && !this.#context.core) await pause(clock, 500, []);
        await pause(clock, 1_000, []);
        this.#context.cover("snapshots received during a restore", received());
      }
      await restore(chunks);
    };
  }

  /**
   * Starts most runs with a sequence of faults that a random plan rarely produces. In half of the
   * runs, then injects faults into one disk at a time until the cluster is healed.
   */
  async run(mayDestroyData: boolean): Promise<void> {
    const { world, random } = this.#context;
    await this.#runScenario(random.fork("scenario"), mayDestroyData);
    const draws = random.fork("rough");
    while (this.#isRough && !this.#context.core) {
      const any = pick(draws, [...this.#disks.keys()]);
      const disk = this.#disks.get(draws.next() < 0.5 ? (this.#leader ?? any) : any)!;
      const trouble = pick(draws, TROUBLES);
      disk.begin(trouble);
      this.#context.cover("rough disks");
      if (trouble === "no room for snapshots") this.#context.cover("snapshots without room");
      if (trouble === "slow log") await this.#flood(draws.next() < 0.5 ? 40 : 10);
      await world.sleep(integerBetween(draws, 500, 8_000));
      disk.calm();
      await world.sleep(integerBetween(draws, 0, 2_000));
      if (this.#context.core) return;
      if (draws.next() < 0.15) await this.#leadAgain();
      if (draws.next() < 0.15) await this.#interrupt();
    }
  }

  /** Checks that nodes back off after a failed snapshot. */
  check(): void {
    if (this.#context.world.clock.now() < this.#windowEndMs) return;
    this.#windowEndMs += WINDOW_MS;
    for (const [name, { unfinishedSnapshots }] of this.#disks) {
      const count = unfinishedSnapshots - (this.#unfinished.get(name) ?? 0);
      this.#unfinished.set(name, unfinishedSnapshots);
      if (count <= MAX_UNFINISHED) continue;
      throw new Error(`${name} left ${count} snapshots unfinished within ${WINDOW_MS} ms`);
    }
  }

  heal(core: readonly SimulatedNode<LedgerNode>[]): void {
    for (const disk of this.#disks.values()) disk.calm();
    const { world, nodes } = this.#context;
    const late = core.find(({ name, state }) => name !== this.#leader && state === "running");
    if (!this.areSnapshotsSlow || !late || core.length < nodes.length) return;
    this.#isOutrunUntilMs = world.clock.now() + OUTRUN_MS;
    this.#outrun(late).catch((error: unknown) => world.fail(error));
  }

  /** True once each follower in the core has left snapshot transfer for normal replication. */
  hasCaughtUp(core: readonly SimulatedNode<LedgerNode>[]): boolean {
    if (this.#context.world.clock.now() < this.#isOutrunUntilMs) return false;
    const leading = core.find(({ name }) => name === this.#leader)?.instance?.log.status();
    const { followers = {} } = (leading ?? {}) as Partial<MemberStatus>;
    for (const [name, { state, active }] of Object.entries(followers)) {
      if (active && state === "replicate") this.#caughtUp.add(name);
    }
    return !leading || core.every(({ name }) => name === this.#leader || this.#caughtUp.has(name));
  }

  /** Checks that a node sends one snapshot at a time to each other node. */
  #watchTransfers({ name, transport }: NodeEnvironment): void {
    const receivers = new Set<string>();
    const openStream = transport.openStream.bind(transport);
    const watch = (to: string, stream: TransportStream): void => {
      if (receivers.has(to))
        this.#context.world.fail(new Error(`${name} sends ${to} two snapshots at once`));
      receivers.add(to);
      const [end, reset] = [stream.end.bind(stream), stream.reset.bind(stream)];
      stream.end = () => {
        // The transfer lasts until the receiver has stored the snapshot and ends its half.
        const response = { [Symbol.asyncIterator]: stream[Symbol.asyncIterator].bind(stream) };
        stream[Symbol.asyncIterator] = async function* () {
          yield* response;
          receivers.delete(to);
        };
        return end();
      };
      stream.reset = (reason) => {
        receivers.delete(to);
        reset(reason);
      };
    };
    transport.openStream = (to, ...rest) => {
      const opening = openStream(to, ...rest);
      opening.then(
        (stream) => watch(to, stream),
        () => {},
      );
      return opening;
    };
  }

  get #leader(): string | undefined {
    return currentLeader(this.#context.running());
  }

  get #followers(): readonly SimulatedNode<LedgerNode>[] {
    return this.#context.running().filter(({ name }) => name !== this.#leader);
  }

  async #runScenario(draws: Random, mayDestroyData: boolean): Promise<void> {
    const scenario = pick(draws, SCENARIOS);
    if (scenario === "none") return;
    if (scenario === "early wipe" && mayDestroyData) return this.#wipe();
    await this.#context.world.sleep(3_000); // The first election.
    if (scenario === "wipe" && mayDestroyData) await this.#wipe();
    if (scenario === "corrupt snapshot" && mayDestroyData) await this.#corruptSnapshot();
    if (scenario === "interrupted transfer") await this.#interrupt();
    if (scenario === "overtaken restore") await this.#overtakeRestore();
    if (scenario === "slow leader") {
      await this.#floodSlowLeader();
      await this.#stallEntries();
    }
    if (scenario === "full follower") await this.#sendToFullDisk();
    if (scenario === "re-election") await this.#leadAgain();
  }

  /**
   * Commits entries on a bare majority, and wipes one of its nodes. That node then meets only the
   * nodes that missed the entries. If it voted, they would be a majority and lose them.
   */
  async #wipe(): Promise<void> {
    const { world, nemesis, nodes } = this.#context;
    const absent = this.#followers.slice(0, Math.floor(nodes.length / 2));
    for (const node of absent) node.kill();
    await world.sleep(4_000);
    const [wiped] = this.#followers;
    if (wiped && world.faultAtlas.mayDamage(wiped.name)) {
      for (const node of this.#context.running()) node.crash();
      wiped.disk.wipe();
      for (const node of [wiped, ...absent]) nemesis.boot(node);
      await world.sleep(4_000);
    }
    for (const node of nodes) nemesis.boot(node);
  }

  /** Lets the followers commit entries faster than the leader's own disk stores them. */
  async #floodSlowLeader(): Promise<void> {
    const disk = this.#disks.get(this.#leader ?? "");
    disk?.begin("slow log");
    await this.#flood(40);
    disk?.calm();
  }

  /** Makes clients retry, and then nodes vote, while no disk finishes its write of entries. */
  async #stallEntries(): Promise<void> {
    const { world, nemesis } = this.#context;
    await world.sleep(2_000);
    for (const disk of this.#disks.values()) disk.begin("hanging entries");
    await world.sleep(1_500);
    const leader = this.#context.running().find(({ name }) => name === this.#leader);
    leader?.kill();
    await world.sleep(3_000);
    for (const disk of this.#disks.values()) disk.calm();
    if (leader) nemesis.boot(leader);
  }

  /** Makes a follower need a snapshot for which it has no space. */
  async #sendToFullDisk(): Promise<void> {
    const [late] = this.#followers;
    if (!late) return;
    const disk = this.#disks.get(late.name)!;
    disk.begin("no room for snapshots");
    this.#context.cover("snapshots without room");
    await this.#leaveBehind(late.name);
    await this.#context.world.sleep(WINDOW_MS);
    disk.calm();
  }

  /** Restarts a follower with a corrupt snapshot. */
  async #corruptSnapshot(): Promise<void> {
    await this.#flood(5);
    await this.#context.world.sleep(2_000);
    const node = this.#followers.find(({ disk }) => disk.rot(isFinishedSnapshot));
    if (!node) return;
    node.kill();
    this.#context.nemesis.boot(node);
  }

  /** Makes a follower need a snapshot, and then another while it still restores the first. */
  async #overtakeRestore(): Promise<void> {
    const [late] = this.#followers;
    if (!late) return;
    this.#slowRestore = late.name;
    await this.#leaveBehind(late.name);
  }

  /** Isolates a follower while the others write enough to compact their logs. */
  async #leaveBehind(name: string): Promise<void> {
    const { world, swarm } = this.#context;
    const others = swarm.names.filter((other) => other !== name);
    world.network.partition(others.map((other) => [other, name]));
    await world.sleep(2_000); // The leader stops retaining entries for the follower.
    await this.#flood(8);
    await world.sleep(1_000);
    for (const other of others) {
      world.network.disconnect(other, name);
      world.network.unblock(other, name);
    }
  }

  /**
   * Restarts a follower that needs a snapshot and receives it slowly. During the transfer, the
   * leader's disk hangs just long enough for it to step down. The third node is down
   * meanwhile, so the same leader is elected again.
   */
  async #leadAgain(): Promise<void> {
    const { world, nemesis, swarm } = this.#context;
    const name = this.#leader;
    const late = this.#context.running().find((node) => node.name !== name);
    if (name === undefined || !late || swarm.names.length > 3) return;
    late.kill();
    await world.sleep(2_500);
    await this.#flood(10);
    this.#disks.get(late.name)!.begin("slow snapshots", 2_000);
    nemesis.boot(late);
    await world.sleep(500);
    const third = this.#context.running().find((node) => node.name !== name && node !== late);
    third?.kill();
    this.#disks.get(name)!.begin("hanging log");
    await world.sleep(2_100);
    this.#disks.get(name)!.calm();
    await world.sleep(2_000);
    if (third) nemesis.boot(third);
    await world.sleep(WINDOW_MS);
    this.#disks.get(late.name)!.calm();
  }

  /** Restarts a follower that needs a snapshot, and interrupts the transfer repeatedly. */
  async #interrupt(): Promise<void> {
    const { world, nemesis } = this.#context;
    const late = this.#context.running().find(({ name }) => name !== this.#leader);
    if (!late) return;
    late.kill();
    await this.#flood(40);
    this.#disks.get(late.name)!.begin("cut off within a snapshot");
    nemesis.boot(late);
    await world.sleep(WINDOW_MS);
    this.#disks.get(late.name)!.calm();
  }

  /** Sends a snapshot slowly to a follower that was down, while heavy writes continue. */
  async #outrun(late: SimulatedNode<LedgerNode>): Promise<void> {
    const { world, nemesis } = this.#context;
    const bytes = late.instance!.machine.lines.join("").length;
    // A larger state has more pieces. Cap the total time so that the log can retain the entries
    // written during the transfer.
    const slowMs = SLOW_SNAPSHOT_MS * Math.min(1, OUTRUN_BYTES / bytes);
    this.#disks.get(late.name)!.begin("slow snapshots", slowMs);
    late.kill();
    world.clock.setTimer(OUTRUN_MS / 2, () => nemesis.boot(late));
    while (!this.#caughtUp.has(late.name)) {
      this.#write(3, 0);
      await world.sleep(20);
    }
  }

  /** Proposes more than a slow disk can absorb, without waiting for outcomes. */
  async #flood(times: number): Promise<void> {
    for (let time = 0; time < times && !this.#context.core; time++) {
      this.#write(FLOOD, LARGE_BYTES);
      await this.#context.world.sleep(50);
    }
  }

  #write(lines: number, bytes: number): void {
    const leader = this.#context.running().find(({ name }) => name === this.#leader)?.instance;
    for (let at = 0; at < lines; at++) {
      const line = `flood ${this.#floods++}`.padEnd(bytes, ".");
      void leader?.log.propose(new TextEncoder().encode(line)).then((outcome) => {
        if (outcome.kind !== "rejected" || outcome.reason !== "overloaded") return;
        this.#context.cover("overloaded proposals");
      });
    }
  }

  /** Briefly isolates a node, losing the rest of a snapshot or the acknowledgement of one. */
  #cutOff(name: string): void {
    const { network, clock } = this.#context.world;
    const others = this.#context.swarm.names.filter((other) => other !== name);
    network.partition(others.map((other) => [name, other]));
    for (const other of others) network.disconnect(name, other);
    clock.setTimer(CUT_OFF_MS, () => {
      for (const other of others) network.unblock(name, other);
    });
  }
}
