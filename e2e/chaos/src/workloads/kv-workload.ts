import { ALL_KEYS } from "@quorate/kv";
import {
  checkEffects,
  checkLinearizability,
  type CheckResult,
  type EffectsReport,
  History,
  type KeyValueInput,
  keyValueModel,
  type KeyValueOutput,
  type Operation,
} from "@quorate/simulation/checker";
import { KeyRing } from "@quorate/test-kit/key-ring";
import { ChaosClient, type InsertOutcomes, ONCE_PREFIX } from "../chaos-client.ts";
import { readFinalState } from "../final-state.ts";
import { withClient } from "../with-client.ts";
import { type InvokedWrite, checkWatched } from "./check-watched.ts";
import { LeaseHolders, type LeasesResult } from "./lease-holders.ts";
import { PrefixWatcher } from "./prefix-watcher.ts";
import type { Workload, WorkloadContext } from "./workload.ts";

const CLIENTS = 6;
/** Mean pause between a client's operations. Yields about 200 operations per second in total. */
const PAUSE_MS = 25;
const KEYS = 5;
const MAX_UNKNOWN_PER_KEY = 6;

/** The result of watching the write-once keys. */
export interface WatchResult {
  readonly told: number;
  readonly resumed: number;
  readonly violations: readonly string[];
}

export interface KvResult {
  readonly history: readonly Operation<KeyValueInput, KeyValueOutput>[];
  readonly check: CheckResult<KeyValueInput, KeyValueOutput>;
  /** Undefined if the cluster did not recover after healing, so the result is unknown. */
  readonly effects: EffectsReport<string> | undefined;
  /** Undefined in the same case as `effects`. */
  readonly watch: WatchResult | undefined;
  readonly leases: LeasesResult;
}

/** Runs clients that read and write shared keys, plus a watch client and a lease client. */
export class KvWorkload implements Workload<KvResult> {
  readonly #context: WorkloadContext;
  readonly #history: History<KeyValueInput, KeyValueOutput>;
  readonly #inserted: InsertOutcomes = {
    acknowledged: new Set(),
    rejected: new Set(),
    unknown: new Set(),
  };
  readonly #watcher: PrefixWatcher;
  readonly #leases: LeaseHolders;

  constructor(context: WorkloadContext) {
    this.#context = context;
    this.#history = new History({}, { now: context.now });
    this.#watcher = new PrefixWatcher(context.cluster, "watcher", ONCE_PREFIX);
    this.#leases = new LeaseHolders(context.random.fork("leases"));
  }

  async run(signal: AbortSignal): Promise<void> {
    const { cluster } = this.#context;
    this.#watcher.start();
    const clients = this.#clients().map((client) => client.run(signal));
    const leases = withClient(cluster, "leases", (kv) => this.#leases.run(kv, signal));
    await Promise.all([...clients, leases]);
  }

  async finish(): Promise<KvResult> {
    const { cluster } = this.#context;
    const found = await withClient(cluster, "final", async (kv) => {
      const names = await readFinalState(kv, this.#history);
      const { revision } = await kv.range(ALL_KEYS, { countOnly: true });
      return { names, revision };
    }).catch((error: unknown) => cluster.recordUnavailable(error));
    if (found) await this.#watcher.catchUp(found.revision);
    const history = this.#history.operations;
    return {
      history,
      check: checkLinearizability(history, keyValueModel()),
      effects: found && checkEffects({ ...this.#inserted, found: found.names }),
      watch: found && this.#watchResult(history),
      leases: this.#leases.result,
    };
  }

  async stop(): Promise<void> {
    await this.#watcher.stop();
  }

  #clients(): ChaosClient[] {
    const { cluster, random, onOperation } = this.#context;
    const { clusterId, addresses } = cluster;
    const ids = Object.keys(addresses);
    const keys = new KeyRing(KEYS, MAX_UNKNOWN_PER_KEY);
    const [history, inserted] = [this.#history, this.#inserted];
    return Array.from({ length: CLIENTS }, (_, index) => {
      const name = `c${index + 1}`;
      const first = index % ids.length;
      // Each client starts with a different node, so that some requests go to a partitioned node.
      const nodes = [...ids.slice(first), ...ids.slice(0, first)];
      const options = { name, clusterId, addresses, nodes, pauseMs: PAUSE_MS };
      const dependencies = { keys, history, inserted, onOperation, random: random.fork(name) };
      return new ChaosClient(options, dependencies);
    });
  }

  #watchResult(history: KvResult["history"]): WatchResult {
    const { puts, resumed, failure } = this.#watcher;
    const invoked = history
      .filter(({ input }) => input.op === "put" && input.key.startsWith(ONCE_PREFIX))
      .map(({ input, call, return: returned }): InvokedWrite => {
        return { name: input.key, call, return: returned };
      });
    const watched = puts.map(({ key, revision }) => ({ name: key, revision }));
    const violations = failure ? [failure] : checkWatched(invoked, watched);
    return { told: watched.length, resumed, violations };
  }
}
