import { pick, type Random } from "@quorate/runtime";
import {
  FAULT_KINDS,
  type SimulatedNode,
  type SimulationTarget,
  type SwarmContext,
  swarmTarget,
} from "@quorate/simulation";
import { LEDGER_COVERAGE } from "@quorate/test-kit/ledger";
import { type RaftLedger, RaftRun } from "./raft-run.ts";

/** An operator who removes voters and adds them again while the cluster runs. In the end all vote. */
class ChangingRun extends RaftRun {
  readonly #context: SwarmContext<RaftLedger>;
  readonly #random: Random;

  constructor(context: SwarmContext<RaftLedger>) {
    super(context);
    this.#context = context;
    this.#random = context.random.fork("operator");
  }

  override startUsers(): void {
    super.startUsers();
    // Of a core that is to go on by itself, a majority must vote.
    if (this.#context.mode === "liveness") return;
    this.#operate().catch((error: unknown) => this.#context.world.fail(error));
  }

  override isSettled(core: readonly SimulatedNode<RaftLedger>[]): boolean {
    return this.#missing.length === 0 && super.isSettled(core);
  }

  /** The leader that hears of no other. */
  get #leader(): RaftLedger["log"] | undefined {
    return this.#context.running().find(({ name }) => name === this.leader())?.instance?.log;
  }

  /** Those that do not vote, as far as the leader knows. */
  get #missing(): readonly string[] {
    const voters = this.#leader?.status().voters ?? [];
    return this.#context.swarm.names.filter((name) => !voters.includes(name));
  }

  async #operate(): Promise<never> {
    const { world, swarm } = this.#context;
    for (;;) {
      await world.sleep(pick(this.#random, [200, 1_000, 4_000]));
      const leader = this.#leader;
      if (!leader) continue;
      const isOver = this.#context.core !== undefined;
      const share = this.#random.next();
      const some = swarm.names.filter(() => this.#random.next() < share);
      const voters = isOver || some.length === 0 ? swarm.names : some;
      const outcome = await Promise.race([
        leader.reconfigure({ voters }, { timeoutMs: 3_000 }),
        world.sleep(6_000), // a node that crashed answers never
      ]);
      if (outcome?.kind === "committed") this.#context.cover("changes of the voters");
    }
  }
}

const target: SimulationTarget = swarmTarget<RaftLedger>({
  name: "raft-changes",
  coverage: [...LEDGER_COVERAGE, "truncations", "log resets", "changes of the voters"].filter(
    (name) => name !== "damage found",
  ),
  faults: FAULT_KINDS,
  unreliableMessages: true,
  // A disk that was exchanged needs a node of another name.
  damagedNodes: () => 0,
  begin: (context) => new ChangingRun(context),
});

export default target;
