import { pick } from "@quorate/runtime";
import {
  FAULT_KINDS,
  type NodeEnvironment,
  type SimulatedNode,
  type SimulationTarget,
  type SwarmContext,
  swarmTarget,
} from "@quorate/simulation";
import {
  LedgerRun,
  MAX_LOG_BYTES,
  TRANSFER_COVERAGE,
  transferAtRandom,
  withBoundedLog,
} from "@quorate/test-kit/ledger";
import { createPaxosLog, LogWalStorage } from "../src/log/index.ts";
import { MEMBERSHIP_COVERAGE, MembershipOperator } from "./log-membership-operator.ts";
import type { PaxosLedger } from "./log-operator.ts";

/** Complete Multi-Paxos nodes with ledger clients, while an operator changes the membership. */
class ChangingRun extends LedgerRun<PaxosLedger["log"]> {
  protected override readonly mayDestroyData: boolean = false;
  readonly #context: SwarmContext<PaxosLedger>;
  readonly #operator: MembershipOperator;

  constructor(context: SwarmContext<PaxosLedger>) {
    const voters = context.swarm.names;
    const window = pick(context.random.fork("window"), [4, 32, 256]);
    const maxLogBytesInMemory = pick(context.random.fork("log in memory"), [0, 2_000, 1_000_000]);
    super(context, (environment, settings, machine) => {
      const { name, clock, random, transport, fileSystem } = environment;
      const { directory } = settings;
      const bootstrap = !context.world.faultAtlas.damaged.has(name);
      const files = new LogWalStorage(
        { directory, nodeId: name, voters, window, bootstrap, segmentBytes: 16_384 },
        fileSystem,
        random.fork("wal"),
      );
      const storage = withBoundedLog(files, MAX_LOG_BYTES, clock);
      return createPaxosLog(
        { ...settings, voters, window, bootstrap, maxLogBytesInMemory },
        { transport, machine, storage, clock, random },
      );
    });
    this.#context = context;
    this.#operator = new MembershipOperator(context);
  }

  override boot(environment: NodeEnvironment): Promise<PaxosLedger> {
    this.#operator.booting(environment.name);
    return super.boot(environment);
  }

  override startUsers(): void {
    super.startUsers();
    transferAtRandom(this.#context).catch((error: unknown) => this.#context.world.fail(error));
    // Liveness mode heals a random majority of the nodes, which must be a quorum of the voters.
    if (this.#context.mode === "liveness") return;
    this.#operator.run().catch((error: unknown) => this.#context.world.fail(error));
  }

  /** Nodes that have decided the same slots must report the same members. */
  override check(): void {
    super.check();
    const membersAt = new Map<number, string>();
    for (const { name, instance } of this.#context.running()) {
      const { role, commitIndex, voters, learners } = instance!.log.status();
      if (role === "stopped") continue;
      const members = JSON.stringify({ voters, learners });
      const expected = membersAt.get(commitIndex) ?? members;
      if (members !== expected) {
        throw new Error(`after slot ${commitIndex}, ${name} has ${members} instead of ${expected}`);
      }
      membersAt.set(commitIndex, members);
    }
  }

  /** The core leaves out wiped nodes, but here they are healthy members and must catch up too. */
  override isSettled(core: readonly SimulatedNode<PaxosLedger>[]): boolean {
    const { mode, nodes, nemesis } = this.#context;
    if (mode === "liveness") return super.isSettled(core);
    nemesis.heal(nodes.filter((node) => !core.includes(node)));
    return super.isSettled(nodes) && this.#operator.hasFinalMembership;
  }
}

const target: SimulationTarget = swarmTarget<PaxosLedger>({
  name: "paxos-changes",
  coverage: [
    "elections",
    "snapshots received",
    "linearizable reads",
    ...MEMBERSHIP_COVERAGE,
    ...TRANSFER_COVERAGE,
  ],
  // Only the operator destroys data, because a voter may be the only one.
  faults: FAULT_KINDS.filter((kind) => kind !== "wipe" && kind !== "bit-rot"),
  unreliableMessages: true,
  damagedNodes: (size) => Math.floor((size - 1) / 2),
  begin: (context) => new ChangingRun(context),
});

export default target;
