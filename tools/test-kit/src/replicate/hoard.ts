/** Keeps the state of a simulated cluster near its quota, by adding and deleting large entries. */
import { ReplicationError } from "@quorate/replication";
import type { Replicated } from "@quorate/replication/replicate";
import { type Clock, pause } from "@quorate/runtime";
import type { NodeEnvironment, SwarmContext } from "@quorate/simulation";

export interface HoardState {
  hoard?: Map<number, object>;
}

const ENTRY_BYTES = 4_000;
/** Each run of a node has one of these quotas. */
const QUOTAS = [60_000, 80_000];
/** For what may exceed the quota: the errors of failed timers, and new properties. */
const SLACK_BYTES = 20_000;
/** A node gets this many polls to find the removed entries that have a cycle. */
const SCAN = { polls: 100, intervalMs: 50 };

export const HOARD_ACTIONS: {
  hoard(state: HoardState, id: number): void;
  release(state: HoardState): void;
} = {
  hoard(state, id) {
    const entry = { text: "x".repeat(ENTRY_BYTES) };
    // Only a scan finds that an entry with a cycle is gone.
    (state.hoard ??= new Map()).set(id, Object.assign(entry, id % 3 === 0 && { self: entry }));
  },
  release(state) {
    for (const id of state.hoard?.keys().take(2).toArray() ?? []) state.hoard!.delete(id);
  },
};

type Node = Pick<Replicated<HoardState, typeof HOARD_ACTIONS>, "actions" | "readLocal" | "status">;

export class Hoard {
  readonly #context: Pick<SwarmContext<unknown>, "cover" | "core">;
  readonly #refused = new Set<number>();
  #lastId = 0;

  constructor(context: Pick<SwarmContext<unknown>, "cover" | "core">) {
    this.#context = context;
  }

  nextQuotaBytes(): number {
    return QUOTAS[++this.#lastId % QUOTAS.length]!;
  }

  /** Runs until the faults end. */
  async use(node: Node, { clock, random }: NodeEnvironment): Promise<void> {
    for (let isFull = false; !this.#context.core;) {
      await pause(clock, 400 * random.next());
      const id = ++this.#lastId;
      const releases: boolean = isFull;
      try {
        await (releases ? node.actions.release() : node.actions.hoard(id));
        if (releases) this.#context.cover("deletes in a full state");
        isFull = false;
      } catch (error) {
        if (!(error instanceof ReplicationError)) throw error;
        if (error.code !== "no-space") continue;
        if (releases) throw new Error("a full state has refused a delete", { cause: error });
        this.#refused.add(id);
        isFull = true;
      }
      await checkSize(node, clock);
    }
  }

  checkEnd({ hoard = new Map() }: HoardState): void {
    if (!this.#refused.isDisjointFrom(hoard))
      throw new Error("a full state has applied a refused call");
  }
}

/**
 * The entries that are present must always fit. A follower that applies a backlog counts the removed
 * ones with a cycle until its next scan, so the size that a serving node reports must fit soon.
 */
async function checkSize(node: Node, clock: Clock): Promise<void> {
  const quotaBytes = Math.max(...QUOTAS);
  for (let polls = 0; ; polls++) {
    const { stateBytes, isReady } = node.status();
    if (stateBytes <= quotaBytes + SLACK_BYTES || !isReady) return;
    const entries = node.readLocal(({ hoard }) => hoard?.size ?? 0);
    if (entries * ENTRY_BYTES > quotaBytes || polls === SCAN.polls) {
      const size = `${stateBytes} bytes with ${entries} entries`;
      throw new Error(`the state has grown to ${size}, beyond every quota`);
    }
    await pause(clock, SCAN.intervalMs);
  }
}
