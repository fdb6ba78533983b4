import { tableOf } from "@quorate/cluster/commands";
import pc from "picocolors";
import type { KeptBooks } from "./buyer.ts";
import type { Findings, KilledStreamer } from "./check.ts";
import type { DrainedNode, KilledRanker, PausedDispatcher } from "./faults.ts";
import type { MovedMerchants } from "./merchant-mover.ts";

/** What an acceptance run found; the object that `--json` prints. */
export interface AcceptanceResult extends Findings {
  readonly orders: number;
  readonly acknowledged: number;
  readonly rejected: number;
  readonly unknown: number;
  /** Answers that no gateway should give. */
  readonly errors: number;
  /** Whether all replicas of each shard have the same state, at the same index of its log. */
  readonly replicasAgree: boolean;
  /**
   * From each kill of a leader until every shard that it led has acknowledged an order that was sent
   * after it; null when one never did.
   */
  readonly failoverMs: readonly (number | null)[];
  /** How many order services were killed; none where there is only one. */
  readonly serviceKills: number;
  /**
   * From each of these kills until the gateway had taken the service out of its rotation; null when it
   * was back before that.
   */
  readonly serviceFailoverMs: readonly (number | null)[];
  /** How many attempts went to the dead service in that time. */
  readonly serviceFailoverPicks: readonly number[];
  /** Orders that were put under an id of their caller; the others are plain POSTs. */
  readonly idempotent: number;
  /** Of these, those whose caller saw anything but success. */
  readonly idempotentErrors: number;
  /** A dispatcher that was paused while it held the lock; null with fewer than two of them. */
  readonly pausedDispatcher: PausedDispatcher | null;
  /** Paid orders: several stores each, by services of which one was killed. */
  readonly purchases: KeptBooks;
  /** Merchants whose ranges moved while orders came; null with one shard. */
  readonly merchants: MovedMerchants | null;
  /** Null in a folder of the caller's, whose nodes stay the same. */
  readonly drainedNode: DrainedNode | null;
  /** A ranking of the merchants, one of whose workers was killed. */
  readonly killedRanker: KilledRanker;
  /** The counts of the streaming process, which was killed; null without one. */
  readonly live: KilledStreamer | null;
  /** Orders that no courier was sent to. */
  readonly undelivered: number;
  /** What the gateway sent a second time, and how often it ejected a service. */
  readonly retries: number;
  readonly ejections: number;
  readonly putsPerSecond: number;
  /** Of acknowledged orders, those that met a failover included. */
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
    isRefused(pausedDispatcher) &&
    areSame &&
    purchases.isBalanced
  );
}

function isRefused(paused: PausedDispatcher | null): boolean {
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
    ["orders", whole(result.orders)],
    ["acknowledged", whole(result.acknowledged)],
    ["rejected", whole(result.rejected)],
    ["unknown", whole(result.unknown)],
    ["lost", zero(result.lost)],
    ["duplicated", zero(result.duplicated)],
    ["replicas agree", result.replicasAgree ? pc.green("yes") : pc.red("no")],
    [
      "failover",
      failoverMs.map((ms) => (ms === null ? pc.red("never") : `${whole(ms)} ms`)).join(", "),
    ],
    ["services killed", whole(result.serviceKills)],
    [
      "got requests for",
      serviceFailoverMs.map((ms) => (ms === null ? "unnoticed" : `${whole(ms)} ms`)).join(", "),
    ],
    ["undelivered", zero(result.undelivered)],
    ["paused dispatcher", pausedInWords(result.pausedDispatcher)],
    ["purchases", purchasesInWords(result.purchases)],
    ["merchants, shards drained", movedInWords(result.merchants)],
    ["node drained", drained ? `${drained.node} in ${whole(drained.tookMs)} ms` : "none"],
    ["ranking, a worker killed", rankingInWords(result.killedRanker)],
    ["live counts, killed", liveInWords(result.live)],
    ["errors on idempotent", zero(result.idempotentErrors)],
    ["retries, ejections", `${whole(result.retries)}, ${whole(result.ejections)}`],
    ["orders/s", whole(result.putsPerSecond)],
    ["latency p50, p99", `${result.p50Ms.toFixed(1)} ms, ${result.p99Ms.toFixed(1)} ms`],
  ];
  if (rejectedPresent > 0) rows.push(["rejected, but there", zero(rejectedPresent)]);
  if (errors > 0) rows.push(["answers in error", zero(errors)]);
  const examples = [...result.examples, ...(result.live?.differences ?? [])];
  return [tableOf([], rows), ...examples.map((example) => pc.red(example))].join("\n");
}

function pausedInWords(paused: PausedDispatcher | null): string {
  if (paused === null) return "none";
  const { takeoverMs, lateWrite } = paused;
  const write = isRefused(paused) ? pc.green("late write refused") : pc.red(lateWrite);
  return `taken over after ${whole(takeoverMs)} ms, ${write}`;
}

function purchasesInWords({ purchases, isBalanced }: KeptBooks): string {
  const verdict = isBalanced ? pc.green("every cent is there") : pc.red("the money is wrong");
  return `${whole(purchases)} paid, ${verdict}`;
}

function movedInWords(merchants: MovedMerchants | null): string {
  if (merchants === null) return "none";
  const { changes, moves, frozenMs, isSame } = merchants;
  const verdict = isSame ? pc.green("all as changed last") : pc.red("not as changed last");
  return `${whole(changes)} changes in ${whole(moves)} moves, of ${whole(frozenMs)} ms at most,\n${verdict}`;
}

function rankingInWords({ reviews, merchants, tookMs, isSame }: KilledRanker): string {
  const verdict = isSame ? pc.green("as in memory") : pc.red("not as in memory");
  return `${whole(merchants)} merchants by ${whole(reviews)} reviews in ${whole(tookMs)} ms,\n${verdict}`;
}

function liveInWords(live: KilledStreamer | null): string {
  if (live === null) return "none";
  const { orders, late, isSame } = live;
  const verdict = isSame ? pc.green("as acknowledged") : pc.red("not as acknowledged");
  return `${whole(orders)} orders, ${whole(late)} of them late, ${verdict}`;
}

function whole(value: number): string {
  return Math.round(value).toLocaleString("en");
}

function zero(value: number): string {
  return value === 0 ? pc.green("0") : pc.red(whole(value));
}
