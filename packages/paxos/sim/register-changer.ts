import { pick, type Random, shuffled } from "@quorate/runtime";
import type { SwarmContext } from "@quorate/simulation";
import type { RegisterNode } from "../src/register/index.ts";
import type { RegisterCoverage } from "./register-coverage.ts";

/** Longer than the call's own timeout. Needed because a crashed node never responds. */
const MAX_WAIT_MS = 12_000;
const TIMEOUT_MS = 10_000;

/**
 * An operator that occasionally changes the members through a random node. In runs that wipe disks
 * or heal only a majority, it only restores wiped nodes, because other changes could leave the
 * cluster without a majority.
 */
export class RegisterChanger {
  readonly #context: SwarmContext<RegisterNode>;
  readonly #random: Random;
  readonly #cover: (name: RegisterCoverage) => void;
  readonly #isFree: boolean;
  readonly #meanGapMs: number;
  #stopped = false;

  constructor(
    context: SwarmContext<RegisterNode>,
    cover: (name: RegisterCoverage) => void,
    meanGapMs: number,
  ) {
    this.#context = context;
    this.#random = context.random.fork("changer");
    this.#cover = cover;
    const losesDisks = context.swarm.plan.some(({ fault }) => fault.kind === "wipe");
    this.#isFree = context.mode === "safety" && !losesDisks;
    this.#meanGapMs = meanGapMs;
  }

  stop(): void {
    this.#stopped = true;
  }

  async run(): Promise<void> {
    const { world } = this.#context;
    for (;;) {
      await world.sleep(-this.#meanGapMs * Math.log(1 - this.#random.next()));
      const running = this.#context.running();
      if (this.#stopped) return;
      if (running.length > 0) await this.#change(pick(this.#random, running).instance!);
    }
  }

  async #change(node: RegisterNode): Promise<void> {
    const before = node.status().epoch;
    const changing = node.changeMembers(this.#randomTarget(), { timeoutMs: TIMEOUT_MS });
    const expired = this.#context.world.sleep(MAX_WAIT_MS).then(() => undefined);
    const outcome = await Promise.race([changing, expired]);
    if (outcome?.kind !== "committed") return this.#cover("membership changes not committed");
    if (node.status().epoch > before) this.#cover("changes of members");
  }

  #randomTarget(): readonly string[] {
    const { names } = this.#context.swarm;
    if (!this.#isFree) return names;
    const most = names.length;
    const count = pick(this.#random, [most, most, most - 1, Math.ceil(most / 2)]);
    return shuffled(this.#random, names).slice(0, count);
  }
}
