import type { Outcome } from "@quorate/replication";
import { decodeMembers, type Entry, learnersAfter, payloadOf } from "@quorate/replication/internal";
import type { MembershipChange, ReconfigurableNode } from "@quorate/replication/driver";
import { type FileSystem, pick, type Random } from "@quorate/runtime";
import {
  FAULT_KINDS,
  type NodeEnvironment,
  type SimulatedNode,
  type SimulationTarget,
  type SwarmContext,
  swarmTarget,
} from "@quorate/simulation";
import { TRANSFER_COVERAGE, transferAtRandom } from "./leadership-transfers.ts";
import type { WatchedLedger } from "./ledger-oracle.ts";
import { type CreateLedgerLog, type LedgerNode, LedgerRun } from "./ledger-run.ts";

type Log = ReconfigurableNode<WatchedLedger>;
type Ledger = LedgerNode<Log>;

/** Lets the operator configure and observe the nodes. */
export interface NodeHooks {
  /** Overrides the `voters` option with which a node starts. */
  readonly votersOf: (name: string) => readonly string[] | undefined;
  readonly onWrite: (name: string, firstIndex: number, entries: readonly Entry[]) => void;
}

type CreateNodes = (context: SwarmContext<Ledger>, hooks: NodeHooks) => CreateLedgerLog<Log>;

const CHANGE_TIMEOUT_MS = 3_000;

/** The operator's records of one node. */
class NodeHistory {
  starts = 0;
  wipes = 0;
  /** The `voters` option since the last wipe. */
  voters: readonly string[] | undefined;
  /** Whether the node has written any of the log since the last wipe. */
  hasLog = false;
  /** The last joint configuration that the node wrote. */
  joint: { readonly index: number; readonly voters: readonly string[] } | undefined;

  wrote(firstIndex: number, entries: readonly Entry[]): void {
    this.hasLog ||= firstIndex > 1 || entries.length > 0;
    for (const [at, entry] of entries.entries()) {
      if (entry.kind !== "configuration") continue;
      const { voters, outgoing } = decodeMembers(payloadOf(entry));
      if (outgoing) this.joint = { index: firstIndex + at, voters };
    }
  }
}

/**
 * An operator changes voters and learners, wipes removed nodes and adds them again, and requests
 * changes that would lose the quorum. At the end, all nodes must be voters again.
 */
class ChangingRun extends LedgerRun<Log> {
  protected override readonly mayDestroyData: boolean = false;
  readonly #context: SwarmContext<Ledger>;
  readonly #random: Random;
  readonly #histories: ReadonlyMap<string, NodeHistory>;
  /** The members that nodes have reported at each committed index. All nodes must agree. */
  readonly #membersAt = new Map<number, string>();
  /** Before this index, a node reports its own `voters` option, which differs after a wipe. */
  #firstChangeIndex = Infinity;

  constructor(context: SwarmContext<Ledger>, createNodes: CreateNodes) {
    const histories = new Map(context.swarm.names.map((name) => [name, new NodeHistory()]));
    const hooks: NodeHooks = {
      votersOf: (name) => histories.get(name)!.voters,
      onWrite: (name, firstIndex, entries) => histories.get(name)!.wrote(firstIndex, entries),
    };
    super(context, createNodes(context, hooks));
    this.#context = context;
    this.#random = context.random.fork("operator");
    this.#histories = histories;
  }

  override boot(environment: NodeEnvironment): Promise<Ledger> {
    const history = this.#histories.get(environment.name)!;
    history.starts++;
    // A new root acts as a wiped disk, without making the simulator count the node as damaged.
    const fileSystem = under(`/disk-${history.wipes}`, environment.fileSystem);
    return super.boot({ ...environment, fileSystem });
  }

  override startUsers(): void {
    super.startUsers();
    transferAtRandom(this.#context).catch((error: unknown) => this.#context.world.fail(error));
    // In liveness mode only a majority of the nodes is healed, so all of them must stay voters.
    if (this.#context.mode === "liveness") return;
    this.#operate().catch((error: unknown) => this.#context.world.fail(error));
  }

  override check(): void {
    super.check();
    for (const { name, instance } of this.#context.running()) {
      const { role, voters, learners, commitIndex, lastIndex } = instance!.log.status();
      if (learners.includes(name) && role !== "follower") {
        throw new Error(`the learner ${name} is a ${role}`);
      }
      if (commitIndex !== lastIndex || commitIndex < this.#firstChangeIndex) continue;
      const members = JSON.stringify({ voters, learners });
      const expected = this.#membersAt.get(commitIndex) ?? members;
      this.#membersAt.set(commitIndex, expected);
      if (members !== expected) {
        throw new Error(
          `${name} has ${members} at ${commitIndex}, but another node had ${expected}`,
        );
      }
    }
  }

  override isSettled(core: readonly SimulatedNode<Ledger>[]): boolean {
    const voters = this.#leader?.status().voters ?? [];
    return voters.length === this.#context.nodes.length && super.isSettled(core);
  }

  /** The leader with the highest term. */
  get #leader(): Log | undefined {
    return this.#context.running().find(({ name }) => name === this.leader())?.instance?.log;
  }

  async #operate(): Promise<never> {
    const { world, swarm } = this.#context;
    for (;;) {
      await world.sleep(pick(this.#random, [200, 1_000, 4_000]));
      const leader = this.#leader;
      if (!leader) continue;
      if (this.#context.core) await this.#change(leader, { voters: swarm.names });
      else await this.#takeRandomAction(leader);
    }
  }

  async #takeRandomAction(leader: Log): Promise<unknown> {
    const { nodeId, voters, learners } = leader.status();
    const { nodes, swarm } = this.#context;
    const others = nodes.filter(({ name }) => name !== nodeId);
    const node = pick(this.#random, others);
    const action = pick(this.#random, ["voters", "learner", "rejoin", "lose quorum"]);
    if (action === "rejoin" && voters.includes(nodeId)) return this.#rejoin(leader, node);
    if (action === "lose quorum" && voters.length >= 3 && voters.includes(node.name)) {
      return this.#tryToLoseQuorum(leader, node);
    }
    if (action === "learner" && !voters.includes(node.name)) {
      const isLearner = learners.includes(node.name);
      return this.#change(leader, isLearner ? { remove: node.name } : { addLearner: node.name });
    }
    const share = this.#random.next();
    const some = swarm.names.filter(() => this.#random.next() < share);
    return this.#change(leader, { voters: some.length === 0 ? swarm.names : some });
  }

  /** Removes a node, wipes it and immediately adds it again. It must catch up before it votes. */
  async #rejoin(leader: Log, node: SimulatedNode): Promise<void> {
    const { name } = node;
    const removed = await this.#change(leader, { remove: name });
    if (removed?.kind !== "committed") return;
    const history = this.#histories.get(name)!;
    node.kill();
    history.wipes++;
    history.voters = removed.result;
    history.hasLog = false;
    const { world, nemesis } = this.#context;
    world.clock.setTimer(pick(this.#random, [0, 300]), () => nemesis.boot(node));
    if (this.#random.next() < 0.3) await this.#change(leader, { addLearner: name });
    if ((await this.#change(leader, { add: name }))?.kind !== "committed") return;
    if (!history.hasLog) throw new Error(`${name} became a voter with an empty log`);
    this.#context.cover("wiped nodes added again");
  }

  /** Kills a voter and requests a configuration that needs it. The leader must not append that. */
  async #tryToLoseQuorum(leader: Log, victim: SimulatedNode): Promise<void> {
    const { nodeId, lastIndex } = leader.status();
    const voters = [nodeId, victim.name];
    const { starts } = this.#histories.get(victim.name)!;
    victim.kill();
    const outcome = await this.#change(leader, { voters });
    const stayedDown = this.#histories.get(victim.name)!.starts === starts;
    const { joint } = this.#histories.get(nodeId)!;
    const isAppended = joint && joint.index > lastIndex && joint.voters.join() === voters.join();
    const reason = outcome?.kind === "rejected" ? outcome.reason : undefined;
    if (stayedDown && isAppended && reason !== "overloaded") {
      throw new Error(`${nodeId} changed the voters to ${voters.join()} although one is down`);
    }
    if (reason === "no-quorum") this.#context.cover("changes without a quorum");
    this.#context.nemesis.boot(victim);
  }

  /** Resolves with undefined if the leader crashes, because its promise then never settles. */
  async #change(
    leader: Log,
    change: MembershipChange,
  ): Promise<Outcome<readonly string[]> | undefined> {
    const before = leader.status();
    const outcome = await Promise.race([
      leader.reconfigure(change, { timeoutMs: CHANGE_TIMEOUT_MS }),
      this.#context.world.sleep(2 * CHANGE_TIMEOUT_MS).then(() => undefined),
    ]);
    const { role, learners } = leader.status();
    if (outcome?.kind !== "committed" || role === "stopped") return outcome;
    this.#firstChangeIndex = Math.min(this.#firstChangeIndex, outcome.index);
    const expected = learnersAfter(change, before.voters, before.learners);
    if (learners.join() !== expected.join()) {
      throw new Error(`the learners are [${learners.join()}] instead of [${expected.join()}]`);
    }
    this.#context.cover("addLearner" in change ? "learners added" : "changes of the voters");
    return outcome;
  }
}

function under(root: string, disk: FileSystem): FileSystem {
  return {
    open: (path, options) => disk.open(root + path, options),
    rename: (from, to) => disk.rename(root + from, root + to),
    list: (path) => disk.list(root + path),
    remove: (path) => disk.remove(root + path),
    makeDirectory: (path) => disk.makeDirectory(root + path),
    syncDirectory: (path) => disk.syncDirectory(root + path),
  };
}

/** Creates a target that changes the members and the leader of a log with joint configurations. */
export function jointChangesTarget(
  name: string,
  createNodes: CreateNodes,
  coverage: readonly string[],
): SimulationTarget {
  return swarmTarget<Ledger>({
    name,
    coverage: [
      ...TRANSFER_COVERAGE,
      ...coverage,
      "changes of the voters",
      "changes without a quorum",
      "learners added",
      "wiped nodes added again",
    ],
    faults: FAULT_KINDS,
    unreliableMessages: true,
    // Only the operator wipes disks here, because any node may be the only voter.
    damagedNodes: () => 0,
    begin: (context) => new ChangingRun(context, createNodes),
  });
}
