import { startTicking } from "@quorate/replication/driver";
import { pause, type Timer } from "@quorate/runtime";
import type { Broker } from "./broker.ts";
import { keysOf, type PartitionKey, partitionOf, type Retention, stableOf } from "./core/state.ts";
import { DEFAULT_TOMBSTONE_MS } from "./core/topics.ts";
import { isTransient, hasCode } from "./queue-error.ts";
import { compact } from "./storage/compaction.ts";

const TICK_MS = 250;
const FORGET_EVERY_MS = 3_600_000;

/** What a node does unasked: it ends what is overdue, writes checkpoints, and removes what topics do not keep. */
export class Upkeep {
  /** What went wrong in the last round. */
  troubles: readonly string[] = [];
  readonly #broker: Broker;
  readonly #stopping = new AbortController();
  readonly #ticker: Timer;
  readonly #rounds: Promise<void>;
  #sinceForgottenMs = 0;

  /** @param fail told when a checkpoint cannot be written */
  constructor(broker: Broker, everyMs: number, fail: (error: Error) => void) {
    this.#broker = broker;
    this.#ticker = startTicking(broker.env.clock, TICK_MS, (elapsedMs) => this.#tick(elapsedMs));
    this.#rounds = this.#run(everyMs).catch(fail);
  }

  async stop(): Promise<void> {
    this.#ticker.cancel();
    this.#stopping.abort();
    await this.#rounds;
  }

  #tick(elapsedMs: number): void {
    const broker = this.#broker;
    if (!broker.leads) return;
    const { members, transactions } = broker.deadlines.tick(broker.state, elapsedMs);
    const commands = [
      ...members.map((each) => broker.command("removeMembers", each)),
      ...transactions.map((each) => broker.command("expireTransaction", each)),
    ];
    if ((this.#sinceForgottenMs += elapsedMs) >= FORGET_EVERY_MS) {
      this.#sinceForgottenMs = 0;
      commands.push(broker.command("forgetIdle", {}));
    }
    // What fails is due again.
    void Promise.allSettled(commands);
  }

  async #run(everyMs: number): Promise<void> {
    const { signal } = this.#stopping;
    const {
      raft: { machine },
      env,
    } = this.#broker;
    for (;;) {
      await pause(env.clock, everyMs, [signal]);
      if (signal.aborted) return;
      await machine.checkpoint();
      const troubles = new Set<string>();
      for (const topic of [...machine.state.topics.values()]) {
        for (const key of keysOf(topic)) {
          if (signal.aborted) return;
          await this.#clean(key, topic.retention).catch((error: Error) => {
            if (isTransient(error) || hasCode(error, "unknown-topic")) return;
            troubles.add(`"${topic.name}" keeps more than it should: ${error.message}`);
          });
        }
      }
      this.troubles = [...troubles];
    }
  }

  /** Age and size are for the leader to judge, since clocks and files differ from node to node. */
  async #clean(key: PartitionKey, retention: Retention): Promise<void> {
    const broker = this.#broker;
    const { machine } = broker.raft;
    const { ageMs, bytes, byKey, tombstoneMs = DEFAULT_TOMBSTONE_MS } = retention;
    const nowMs = broker.env.clock.wallTime();
    if (broker.leads && (ageMs ?? bytes) !== undefined) {
      const partition = partitionOf(broker.state, key);
      const offset = Math.min(
        stableOf(partition),
        await machine.logOf(key).expiredBefore(retention, nowMs),
      );
      if (offset > partition.start) await broker.command("dropBefore", { key, offset });
    }
    if (!byKey) return;
    const limit = broker.compactionHolds.limitOf(key, broker.env.clock.now());
    await compact(machine, key, { nowMs, tombstoneMs, limit, signal: this.#stopping.signal });
  }
}
