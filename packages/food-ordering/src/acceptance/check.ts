import { KvError } from "@quorate/kv";
import { isDeepStrictEqual } from "node:util";
import type { RunningCluster } from "../running-cluster.ts";
import { addedSales, RETENTION_MS, MINUTE_MS, NO_SALES, type Sales } from "../live/pipeline.ts";
import type { LiveStatus } from "../live/report.ts";
import { pollUntil } from "./faults.ts";
import type { CallOutcome } from "../load/workload.ts";
import { type StoredOrder, newOrder, type OrderRequest, requestOf } from "../orders.ts";

/** An order that was sent, and the outcome that its caller saw. */
export interface BookEntry {
  readonly request: OrderRequest & { readonly reference: string };
  /** Whether it was sent by PUT, so that the gateway may retry it. */
  readonly isIdempotent: boolean;
  readonly outcome: CallOutcome;
}

/** All orders of a run. The cluster's data is checked against them. */
export type Book = readonly BookEntry[];

export function count(book: Book, kind: CallOutcome["kind"]): number {
  return book.filter(({ outcome }) => outcome.kind === kind).length;
}

/** The cluster's data after a run. */
export interface Holdings {
  readonly orders: readonly StoredOrder[];
  /** The entries of the merchants' lists, as `MERCHANT/orders/ID`. */
  readonly listed: ReadonlySet<string>;
}

/** Violations of the guarantees. All counts must be zero. */
export interface Findings {
  /** Acknowledged orders that are missing, changed, or absent from their merchant's list. */
  readonly lost: number;
  /** Orders that are stored more than once, or were written more than once. */
  readonly duplicated: number;
  /** Rejected orders that are stored. */
  readonly rejectedPresent: number;
  /** Descriptions of the first few violations. */
  readonly examples: readonly string[];
}

const MAX_EXAMPLES = 5;

/**
 * Checks that acknowledged orders are stored exactly once, rejected ones never, and unknown ones at
 * most once. Ignores orders that are not in the book.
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
      examples.push(`${entry.request.reference} (${kind}) ${why}`);
    }
  }
  return { ...found, examples: examples.slice(0, MAX_EXAMPLES) };
}

function groupedByReference(orders: readonly StoredOrder[]): Map<string, StoredOrder[]> {
  return Map.groupBy(orders, ({ order }) => order.reference ?? "");
}

type Fault = readonly [fault: "lost" | "duplicated" | "rejectedPresent", why: string];

function faultsOf(
  { request, outcome }: BookEntry,
  present: readonly StoredOrder[],
  listed: ReadonlySet<string>,
): readonly Fault[] {
  const faults: Fault[] = [];
  const [first] = present;
  if (present.length > 1) faults.push(["duplicated", `is stored ${present.length} times`]);
  else if (first && first.writes > 1)
    faults.push(["duplicated", `was written ${first.writes} times`]);
  if (outcome.kind === "rejected" && first) faults.push(["rejectedPresent", "is stored"]);
  if (outcome.kind !== "acknowledged") return faults;
  const own = present.find(({ order }) => order.id === outcome.id);
  if (!own) faults.push(["lost", `is not stored as ${outcome.id}`]);
  else if (!isDeepStrictEqual(requestOf(own.order), request))
    faults.push(["lost", "is stored with different content"]);
  else if (!listed.has(`${request.merchantId}/orders/${outcome.id}`)) {
    faults.push(["lost", "is missing from its merchant's list"]);
  }
  return faults;
}

/** The result of checking the live counts after their process was killed. */
export interface KilledStreamer {
  readonly killed: number;
  /** The number of restarts of the process since the cluster started. */
  readonly restarts: number;
  /** The number of counted orders. */
  readonly orders: number;
  readonly revenueCents: number;
  /** The number of counted orders that arrived after their window had closed. */
  readonly late: number;
  /** Whether each district's total, and the sum of its minutes, match the acknowledged orders. */
  readonly isSame: boolean;
  /** A description of each mismatch. */
  readonly differences: readonly string[];
}

const ALL_MINUTES = RETENTION_MS / MINUTE_MS + 1;
const POLL_MS = 250;

export async function collected<T>(items: AsyncIterable<T>): Promise<T[]> {
  const found: T[] = [];
  for await (const item of items) found.push(item);
  return found;
}

/** Reads the live counts. Returns undefined if they are disabled or their store has no leader. */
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
 * Polls until the live counts match the acknowledged orders plus any other stored orders.
 *
 * @param killed How often the counting process was killed. It is only copied into the result.
 * @param stored All orders, read after the last request finished.
 */
export async function checkCounts(
  cluster: Pick<RunningCluster, "live" | "orders">,
  book: Book,
  killed: number,
  stored: readonly StoredOrder[],
): Promise<KilledStreamer> {
  let orders = stored;
  const compare = async () => {
    const live = await countsOf(cluster, ALL_MINUTES);
    if (!live) return { live, differences: ["the counts cannot be read"] };
    // An order with an unknown outcome may have been stored since.
    if (live.orders > orders.length) orders = await collected(cluster.orders.all());
    return {
      live,
      differences: differencesOf(expectedSales(book, orders), live, areRecent(orders)),
    };
  };
  const { live, differences } = await pollUntil(
    compare,
    (seen) => seen.differences.length === 0,
    POLL_MS,
  );
  const { orders: counted = 0, revenueCents = 0, late = 0 } = live ?? {};
  const restarts = live?.process.restarts ?? 0;
  const isSame = differences.length === 0;
  return { killed, restarts, orders: counted, revenueCents, late, isSame, differences };
}

type ByDistrict = ReadonlyMap<string, Sales>;

/** Sums the acknowledged orders, whether stored or not, and all other stored orders. */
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

/** Describes each mismatch between the expected sales and the counts. */
export function differencesOf(
  expected: ByDistrict,
  { districts, minutes }: Pick<LiveStatus, "districts" | "minutes">,
  areMinutesRetained: boolean,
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
      ...(areMinutesRetained ? different(name, "in its minutes", inWindows, acknowledged) : []),
    ];
  });
}

function different(name: string, what: string, found: Sales, expected: Sales): readonly string[] {
  const isSame = found.orders === expected.orders && found.revenueCents === expected.revenueCents;
  if (isSame) return [];
  const describe = ({ orders, revenueCents }: Sales): string =>
    `${orders} orders, ${revenueCents} cents`;
  return [`${name}: ${describe(found)} ${what}, not ${describe(expected)}`];
}

/** Whether all orders are within the retention period, so that their minutes still exist. */
function areRecent(orders: readonly StoredOrder[]): boolean {
  const times = orders.map(({ order }) => order.placedAt).toSorted();
  return Date.parse(times.at(-1) ?? "") - Date.parse(times[0] ?? "") < RETENTION_MS - MINUTE_MS;
}
