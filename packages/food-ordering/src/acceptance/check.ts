import { KvError } from "@quorate/kv";
import { isDeepStrictEqual } from "node:util";
import type { RunningCluster } from "../running-cluster.ts";
import { addedSales, KEPT_MS, MINUTE_MS, NO_SALES, type Sales } from "../live/pipeline.ts";
import type { LiveStatus } from "../live/report.ts";
import { lastSeen } from "./faults.ts";
import type { CallOutcome } from "../load/workload.ts";
import { type StoredOrder, newOrder, type OrderRequest, requestOf } from "../orders.ts";

/** An order that was sent, and what its caller knows of it. */
export interface BookEntry {
  readonly request: OrderRequest & { readonly reference: string };
  /** Whether it was put under an id of its caller, and so may be sent twice. */
  readonly isIdempotent: boolean;
  readonly outcome: CallOutcome;
}

/** What the callers know after a run, against which the cluster is checked. */
export type Book = readonly BookEntry[];

export function count(book: Book, kind: CallOutcome["kind"]): number {
  return book.filter(({ outcome }) => outcome.kind === kind).length;
}

/** What a cluster holds after a run. */
export interface Holdings {
  readonly orders: readonly StoredOrder[];
  /** The entries of the merchants' lists, as `MERCHANT/orders/ID`. */
  readonly listed: ReadonlySet<string>;
}

/** What must not be. All zero when the cluster kept its word. */
export interface Findings {
  /** Acknowledged, and not there as it was sent, under its id, and in its merchant's list. */
  readonly lost: number;
  /** There more than once, or written more than once. */
  readonly duplicated: number;
  /** Rejected, and there. */
  readonly rejectedPresent: number;
  /** The first few, in words. */
  readonly examples: readonly string[];
}

const MAX_EXAMPLES = 5;

/**
 * Compares what callers were told with what is there: acknowledged orders exactly once, rejected
 * ones not at all, unknown ones at most once. Orders of others are passed over.
 */
export function check(book: Book, { orders, listed }: Holdings): Findings {
  const byReference = groupedByReference(orders);
  const examples: string[] = [];
  const found = { lost: 0, duplicated: 0, rejectedPresent: 0 };
  for (const entry of book) {
    const present = byReference.get(entry.request.reference) ?? [];
    for (const [fault, why] of faultsOf(entry, present, listed)) {
      found[fault]++;
      const { kind } = entry.outcome;
      examples.push(`${entry.request.reference}, ${kind} to its caller, ${why}`);
    }
  }
  return { ...found, examples: examples.slice(0, MAX_EXAMPLES) };
}

function groupedByReference(orders: readonly StoredOrder[]): Map<string, StoredOrder[]> {
  const groups = new Map<string, StoredOrder[]>();
  for (const stored of orders) {
    const { reference = "" } = stored.order;
    const group = groups.get(reference);
    if (group) group.push(stored);
    else groups.set(reference, [stored]);
  }
  return groups;
}

type Fault = readonly [fault: "lost" | "duplicated" | "rejectedPresent", why: string];

function faultsOf(
  { request, outcome }: BookEntry,
  present: readonly StoredOrder[],
  listed: ReadonlySet<string>,
): readonly Fault[] {
  const faults: Fault[] = [];
  const [first] = present;
  if (present.length > 1) faults.push(["duplicated", `is there ${present.length} times`]);
  else if (first && first.writes > 1)
    faults.push(["duplicated", `was written ${first.writes} times`]);
  if (outcome.kind === "rejected" && first) faults.push(["rejectedPresent", "is there"]);
  if (outcome.kind !== "acknowledged") return faults;
  const own = present.find(({ order }) => order.id === outcome.id);
  if (!own) faults.push(["lost", `is not there as ${outcome.id}`]);
  else if (!isDeepStrictEqual(requestOf(own.order), request))
    faults.push(["lost", "is another one"]);
  else if (!listed.has(`${request.merchantId}/orders/${outcome.id}`)) {
    faults.push(["lost", "is missing in its merchant's list"]);
  }
  return faults;
}

/** What became of the counts of a streaming process that was killed in the middle. */
export interface KilledStreamer {
  readonly killed: number;
  /** How often it was started again since the cluster was. */
  readonly restarts: number;
  /** All that it has counted. */
  readonly orders: number;
  readonly revenueCents: number;
  /** Of these, those that came too late for their minute. */
  readonly late: number;
  /** Whether orders and revenue of each district, and over all its minutes, are those that were acknowledged. */
  readonly isSame: boolean;
  /** What is not, in words. */
  readonly differences: readonly string[];
}

const ALL_MINUTES = KEPT_MS / MINUTE_MS + 1;
const POLL_MS = 250;

export async function collected<T>(items: AsyncIterable<T>): Promise<T[]> {
  const found: T[] = [];
  for await (const item of items) found.push(item);
  return found;
}

/** What is counted; undefined while the store of the counts has no leader, or where nobody counts. */
export async function countsOf(
  cluster: Pick<RunningCluster, "live">,
  lastMinutes: number,
): Promise<LiveStatus | undefined> {
  try {
    return await cluster.live(lastMinutes);
  } catch (error) {
    if (error instanceof KvError) return undefined;
    throw error;
  }
}

/**
 * Holds the counts to what was acknowledged, when they have come so far: an order whose outcome nobody
 * knows counts if it is there, and so does one of others.
 *
 * @param stored all orders, as they were read after the last caller had ended
 */
export async function checkCounts(
  cluster: Pick<RunningCluster, "live" | "orders">,
  book: Book,
  killed: number,
  stored: readonly StoredOrder[],
): Promise<KilledStreamer> {
  let orders = stored;
  const look = async () => {
    const live = await countsOf(cluster, ALL_MINUTES);
    if (!live) return { live, differences: ["the counts cannot be read"] };
    // One of unknown outcome may have come since.
    if (live.orders > orders.length) orders = await collected(cluster.orders.all());
    return {
      live,
      differences: differencesOf(expectedSales(book, orders), live, areRecent(orders)),
    };
  };
  const { live, differences } = await lastSeen(
    look,
    (seen) => seen.differences.length === 0,
    POLL_MS,
  );
  const { orders: counted = 0, revenueCents = 0, late = 0 } = live ?? {};
  const restarts = live?.process.restarts ?? 0;
  const isSame = differences.length === 0;
  return { killed, restarts, orders: counted, revenueCents, late, isSame, differences };
}

type ByDistrict = ReadonlyMap<string, Sales>;

/** What the callers were told is there, whether or not it is; and what else is. */
export function expectedSales(book: Book, stored: readonly StoredOrder[]): ByDistrict {
  const expected = new Map<string, Sales>();
  const add = (district: string, revenueCents: number): void => {
    const before = expected.get(district) ?? NO_SALES;
    expected.set(district, addedSales(before, { orders: 1, revenueCents }));
  };
  const acknowledged = new Set<string>();
  for (const { request, outcome } of book) {
    if (outcome.kind !== "acknowledged") continue;
    acknowledged.add(request.reference);
    add(request.district, newOrder(outcome.id, 0, request).totalCents);
  }
  for (const { order } of stored) {
    if (acknowledged.has(order.reference ?? "")) continue;
    add(order.district, order.totalCents);
  }
  return expected;
}

/** Where the counts are not as expected, a line each. */
export function differencesOf(
  expected: ByDistrict,
  { districts, minutes }: Pick<LiveStatus, "districts" | "minutes">,
  areMinutesKept: boolean,
): readonly string[] {
  const windows = new Map<string, Sales>();
  for (const { district, ...sales } of minutes) {
    windows.set(district, addedSales(windows.get(district) ?? NO_SALES, sales));
  }
  const names = new Set([...expected.keys(), ...districts.map(({ district }) => district)]);
  return [...names].flatMap((name) => {
    const total = districts.find(({ district }) => district === name);
    const acknowledged = expected.get(name) ?? NO_SALES;
    const inWindows = addedSales(windows.get(name) ?? NO_SALES, total?.late ?? NO_SALES);
    return [
      ...different(name, "counted", total ?? NO_SALES, acknowledged),
      ...(areMinutesKept ? different(name, "in its minutes", inWindows, acknowledged) : []),
    ];
  });
}

function different(name: string, what: string, found: Sales, expected: Sales): readonly string[] {
  const isSame = found.orders === expected.orders && found.revenueCents === expected.revenueCents;
  if (isSame) return [];
  const words = ({ orders, revenueCents }: Sales): string =>
    `${orders} orders, ${revenueCents} cents`;
  return [`${name}: ${words(found)} ${what}, not ${words(expected)}`];
}

/** Minutes are kept for a day: a folder with older orders has fewer in its minutes. */
function areRecent(orders: readonly StoredOrder[]): boolean {
  const times = orders.map(({ order }) => order.placedAt).toSorted();
  return Date.parse(times.at(-1) ?? "") - Date.parse(times[0] ?? "") < KEPT_MS - MINUTE_MS;
}
