import { tableOf } from "@quorate/cluster/commands/internal";
import { colored } from "@quorate/runtime/command-line/internal";
import type { PurchaseResult } from "./buyer.ts";
import type { Findings, KilledStreamer } from "./check.ts";
import type { DrainedNode, KilledRanker, PausedDispatcher } from "./faults.ts";
import type { MovedMerchants } from "./merchant-mover.ts";

/** The result of an acceptance run. `--json` prints this object. */
export interface AcceptanceResult extends Findings {
  readonly orders: number;
  readonly acknowledged: number;
  readonly rejected: number;
  readonly unknown: number;
  /** The number of unexpected responses. */
  readonly errors: number;
  /** Whether all replicas of each shard have the same state, at the same index of its log. */
  readonly replicasAgree: boolean;
  /**
   * For each killed leader, the time until every shard that it led had served a new request. Null
   * if one never did.
   */
  readonly failoverMs: readonly (number | null)[];
  /** The number of killed order services. Zero if the cluster has only one. */
  readonly serviceKills: number;
  /**
   * For each killed service, the time until the gateway removed it from rotation. Null if it
   * restarted first.
   */
  readonly serviceFailoverMs: readonly (number | null)[];
  /** For each killed service, the number of attempts sent to it in that time. */
  readonly serviceFailoverPicks: readonly number[];
  /** The number of orders sent by PUT. The others are plain POSTs. */
  readonly idempotent: number;
  /** The number of PUTs that did not succeed. */
  readonly idempotentErrors: number;
  /** Null with fewer than two dispatchers, or if it was skipped. */
  readonly pausedDispatcher: PausedDispatcher | null;
  /** The reason for each step that this operating system cannot run. */
  readonly skipped?: { readonly pausedDispatcher: string };
  readonly purchases: PurchaseResult;
  /** Null with one shard. */
  readonly merchants: MovedMerchants | null;
  /** Null with `--data`, where the run does not change the membership. */
  readonly drainedNode: DrainedNode | null;
  readonly killedRanker: KilledRanker;
  /** Null with `--no-live`. */
  readonly live: KilledStreamer | null;
  /** The number of deliveries that never got a courier. */
  readonly undelivered: number;
  /** The number of requests that the gateway retried. */
  readonly retries: number;
  readonly ejections: number;
  readonly putsPerSecond: number;
  /** Latency of the acknowledged orders, including those delayed by a failover. */
  readonly p50Ms: number;
  readonly p99Ms: number;
}

export function isPassed(result: AcceptanceResult): boolean {
  const { lost, duplicated, rejectedPresent, errors, idempotentErrors } = result;
  const { replicasAgree, failoverMs } = result;
  const { pausedDispatcher, undelivered, killedRanker, live, merchants, purchases } = result;
  const faults = lost + duplicated + rejectedPresent + errors + idempotentErrors + undelivered;
  const isServed = failoverMs.every((took) => took !== null);
  const areSame = [killedRanker, live, merchants].every((each) => each === null || each.isSame);
  return (
    faults === 0 &&
    replicasAgree &&
    isServed &&
    isLateWriteRejected(pausedDispatcher) &&
    areSame &&
    purchases.isBalanced
  );
}

function isLateWriteRejected(paused: PausedDispatcher | null): boolean {
  return paused === null || (paused.isFenced && paused.lateWrite === "stale-token");
}

export function asJson(result: AcceptanceResult): string {
  return JSON.stringify(result, (_key, value: unknown) =>
    typeof value === "number" ? Math.round(value * 100) / 100 : value,
  );
}

export function asTable(result: AcceptanceResult): string {
  const { failoverMs, serviceFailoverMs, errors, rejectedPresent, drainedNode: drained } = result;
  const rows = [
    ["orders", formatInteger(result.orders)],
    ["acknowledged", formatInteger(result.acknowledged)],
    ["rejected", formatInteger(result.rejected)],
    ["unknown", formatInteger(result.unknown)],
    ["lost", expectZero(result.lost)],
    ["duplicated", expectZero(result.duplicated)],
    ["replicas agree", result.replicasAgree ? colored("green", "yes") : colored("red", "no")],
    [
      "failover",
      failoverMs
        .map((ms) => (ms === null ? colored("red", "never") : `${formatInteger(ms)} ms`))
        .join(", "),
    ],
    ["services killed", formatInteger(result.serviceKills)],
    [
      "service failover",
      serviceFailoverMs
        .map((ms) => (ms === null ? "unnoticed" : `${formatInteger(ms)} ms`))
        .join(", "),
    ],
    ["undelivered", expectZero(result.undelivered)],
    ["paused dispatcher", describePause(result)],
    ["purchases", describePurchases(result.purchases)],
    ["merchants, shards drained", describeMoves(result.merchants)],
    ["node drained", drained ? `${drained.node} in ${formatInteger(drained.tookMs)} ms` : "none"],
    ["ranking, a worker killed", describeRanking(result.killedRanker)],
    ["live counts, killed", describeLiveCounts(result.live)],
    ["failed PUTs", expectZero(result.idempotentErrors)],
    ["retries, ejections", `${formatInteger(result.retries)}, ${formatInteger(result.ejections)}`],
    ["orders/s", formatInteger(result.putsPerSecond)],
    ["latency p50, p99", `${result.p50Ms.toFixed(1)} ms, ${result.p99Ms.toFixed(1)} ms`],
  ];
  if (rejectedPresent > 0) rows.push(["rejected but stored", expectZero(rejectedPresent)]);
  if (errors > 0) rows.push(["unexpected responses", expectZero(errors)]);
  const examples = [...result.examples, ...(result.live?.differences ?? [])];
  return [tableOf([], rows), ...examples.map((example) => colored("red", example))].join("\n");
}

function describePause({ pausedDispatcher: paused, skipped }: AcceptanceResult): string {
  if (skipped) return `skipped: ${skipped.pausedDispatcher}`;
  if (paused === null) return "none";
  const { takeoverMs, lateWrite } = paused;
  const write = isLateWriteRejected(paused)
    ? colored("green", "late write refused")
    : colored("red", lateWrite);
  return `taken over after ${formatInteger(takeoverMs)} ms, ${write}`;
}

function describePurchases({ purchases, isBalanced }: PurchaseResult): string {
  const verdict = isBalanced
    ? colored("green", "balances correct")
    : colored("red", "balances wrong");
  return `${formatInteger(purchases)} paid, ${verdict}`;
}

function describeMoves(merchants: MovedMerchants | null): string {
  if (merchants === null) return "none";
  const { changes, moves, frozenMs, isSame } = merchants;
  const verdict = isSame ? colored("green", "no update lost") : colored("red", "updates lost");
  return `${formatInteger(changes)} changes in ${formatInteger(moves)} moves, frozen at most ${formatInteger(frozenMs)} ms,\n${verdict}`;
}

function describeRanking({ reviews, merchants, tookMs, isSame }: KilledRanker): string {
  const verdict = isSame
    ? colored("green", "same as in a single process")
    : colored("red", "differs from a single process");
  return `${formatInteger(merchants)} merchants by ${formatInteger(reviews)} reviews in ${formatInteger(tookMs)} ms,\n${verdict}`;
}

function describeLiveCounts(live: KilledStreamer | null): string {
  if (live === null) return "none";
  const { orders, late, isSame } = live;
  const verdict = isSame ? colored("green", "counts correct") : colored("red", "counts wrong");
  return `${formatInteger(orders)} orders, ${formatInteger(late)} of them late, ${verdict}`;
}

function formatInteger(value: number): string {
  return Math.round(value).toLocaleString("en");
}

function expectZero(value: number): string {
  return value === 0 ? colored("green", "0") : colored("red", formatInteger(value));
}
