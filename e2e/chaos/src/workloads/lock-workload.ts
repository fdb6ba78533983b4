import { AcquireTimeout, createLocks, type Locks, type LossCause } from "@quorate/distributed-lock";
import { createQuorateStore } from "@quorate/distributed-lock/quorate";
import { ALL_KEYS, type KvClient } from "@quorate/kv";
import { systemClock } from "@quorate/runtime";
import type { CheckResult, MutexInput, MutexOutput, Operation } from "@quorate/simulation/checker";
import { KeyRing } from "@quorate/test-kit/key-ring";
import { withClient } from "../with-client.ts";
import { WriteHistory } from "./write-history.ts";
import { checkLocks } from "./check-locks.ts";
import { truncateViolations } from "./check-watched.ts";
import { ClientLinks } from "./client-links.ts";
import { GUARDED_PREFIX } from "./fenced-write.ts";
import { LockClient, type LockCounts, type LockContext, TTL_MS } from "./lock-client.ts";
import { LockHistory } from "./lock-history.ts";
import { PrefixWatcher } from "./prefix-watcher.ts";
import type { Workload, WorkloadContext } from "./workload.ts";

const CLIENTS = 6;
const LOCKS = 3;
/** Number of losses and unknown outcomes on one lock after which clients switch to a new lock. */
const MAX_UNKNOWN_PER_LOCK = 6;
const RECOVERY_TIMEOUT_MS = 60_000;
/**
 * Time limit for every lock to become free once the cluster has recovered. Each holder has either
 * disconnected or released its lock by then.
 */
const FREE_WITHIN_MS = TTL_MS + 8_000;

export interface LockResult extends Readonly<LockCounts> {
  readonly history: readonly Operation<MutexInput, MutexOutput>[];
  readonly losses: Readonly<Record<LossCause, number>>;
  readonly check: CheckResult<MutexInput, MutexOutput>;
  /** Time to reacquire all locks after the run. Undefined if the cluster did not recover. */
  readonly freeAgainMs: number | undefined;
  readonly violations: readonly string[];
}

/**
 * Runs clients that contend for mutexes and write to the protected keys, sometimes even after
 * losing the mutex.
 */
export class LockWorkload implements Workload<LockResult> {
  readonly #context: WorkloadContext;
  readonly #shared: LockContext;
  readonly #watcher: PrefixWatcher;

  constructor(context: WorkloadContext) {
    const { cluster, now, onOperation } = context;
    this.#context = context;
    this.#shared = {
      clusterId: cluster.clusterId,
      locks: new KeyRing(LOCKS, MAX_UNKNOWN_PER_LOCK),
      history: new LockHistory(now, systemClock),
      writes: new WriteHistory(now),
      counts: { acquisitions: 0, timeouts: 0, accepted: 0, refused: 0, unknown: 0 },
      clock: systemClock,
      onOperation,
    };
    this.#watcher = new PrefixWatcher(cluster, "lock-watcher", GUARDED_PREFIX);
  }

  async run(signal: AbortSignal): Promise<void> {
    this.#watcher.start();
    const { cluster, random } = this.#context;
    const running = Array.from({ length: CLIENTS }, async (_, index) => {
      const name = `l${index + 1}`;
      const links = await ClientLinks.listen(cluster.addresses);
      const options = { name, crashesAtEnd: index % 2 === 0, random: random.fork(name) };
      await new LockClient(options, links, this.#shared).run(signal);
    });
    await Promise.all(running);
  }

  async finish(): Promise<LockResult> {
    const { cluster } = this.#context;
    const { history, writes, counts } = this.#shared;
    const final = await withClient(cluster, "final-locks", (kv) => this.#acquireAll(kv)).catch(
      (error: unknown) => cluster.recordUnavailable(error),
    );
    if (final) await this.#watcher.catchUp(final.revision);
    const { operations } = history;
    const { puts: watched, failure } = this.#watcher;
    // If the watch is incomplete, check only the history that the clients saw.
    const isWatchComplete = final && failure === undefined;
    const evidence = isWatchComplete
      ? { invoked: writes.writes, watched }
      : { invoked: [], watched: [] };
    const { check, violations } = checkLocks({ operations, ...evidence });
    const otherViolations = [
      ...history.violations,
      ...(final?.violations ?? []),
      ...(failure ? [failure] : []),
    ];
    return {
      ...counts,
      history: operations,
      losses: history.losses,
      check,
      freeAgainMs: final?.freeAgainMs,
      violations: truncateViolations([...violations, ...otherViolations]),
    };
  }

  async stop(): Promise<void> {
    await this.#watcher.stop();
  }

  /** Acquires every lock that the run used, to check that none is still held. */
  async #acquireAll(kv: KvClient): Promise<{
    readonly revision: number;
    readonly freeAgainMs: number;
    readonly violations: readonly string[];
  }> {
    await kv.get("a leader", { timeoutMs: RECOVERY_TIMEOUT_MS });
    const names = new Set(this.#shared.history.operations.map(({ input }) => input.key));
    const locks = createLocks(createQuorateStore(kv), { ttlMs: TTL_MS });
    const startedMs = systemClock.now();
    const results = await Promise.all([...names].map((name) => this.#checkFree(locks, name)));
    const freeAgainMs = Math.round(systemClock.now() - startedMs);
    await locks.stop();
    const { revision } = await kv.range(ALL_KEYS, { countOnly: true });
    return { revision, freeAgainMs, violations: results.filter((each) => each !== undefined) };
  }

  async #checkFree(locks: Locks, name: string): Promise<string | undefined> {
    const { history } = this.#shared;
    const handle = history.invokeAcquire(`final ${name}`, name);
    try {
      const held = await locks.mutex(name).acquire({ waitMs: FREE_WITHIN_MS });
      history.completeAcquire(handle, held);
      const release = history.invokeRelease(`final ${name}`, held);
      await held.release();
      if (release !== undefined) history.completeRelease(release);
      return undefined;
    } catch (error) {
      if (!(error instanceof AcquireTimeout)) throw error;
      history.failAcquire(handle);
      return `${name}: the final acquire timed out after ${FREE_WITHIN_MS} ms`;
    }
  }
}
