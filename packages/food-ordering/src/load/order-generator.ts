import { ClusterError } from "@quorate/cluster";
import { integerBetween, pick, type Random, seededRandom } from "@quorate/runtime";
import { readFile } from "node:fs/promises";
import { Ajv } from "ajv";
import type { ReviewRequest } from "../reviews.ts";
import { ORDER_REQUEST_SCHEMA, type OrderItem, type OrderRequest } from "../orders.ts";

const MERCHANTS = 40;
const CUSTOMERS = 5_000;
const MAX_DISHES = 4;

const DISTRICTS = ["Altona", "Barmbek", "Eimsbuettel", "Harburg", "Ottensen", "St. Pauli"];

/** Name and price in cents. */
const DISHES: readonly (readonly [string, number])[] = [
  ["Pizza Margherita", 950],
  ["Pizza Funghi", 1_090],
  ["Pad Thai", 1_150],
  ["Green Curry", 1_240],
  ["Falafel Plate", 890],
  ["Lentil Soup", 620],
  ["Sushi Set", 1_680],
  ["Ramen", 1_320],
  ["Burger", 1_050],
  ["Fries", 390],
  ["Mango Lassi", 420],
  ["Tiramisu", 540],
];

/** Returns the first `count` orders of `generateOrders`. */
export function firstOrders(seed: string | number, count: number): OrderRequest[] {
  const orders = generateOrders(seed);
  return Array.from({ length: count }, () => orders.next().value);
}

/** Generates an endless sequence of plausible orders. The same seed gives the same sequence. */
export function* generateOrders(seed: string | number): Generator<OrderRequest, never> {
  const random = seededRandom(seed).fork("orders");
  for (;;) {
    yield {
      merchantId: `m${skewedInteger(random, MERCHANTS)}`,
      customerId: `c${integerBetween(random, 1, CUSTOMERS)}`,
      district: pick(random, DISTRICTS),
      items: Array.from({ length: integerBetween(random, 1, MAX_DISHES) }, () => item(random)),
    };
  }
}

function item(random: Random): OrderItem {
  const [dish, priceCents] = pick(random, DISHES);
  return { dish, quantity: integerBetween(random, 1, 3), priceCents };
}

/** Returns an integer from 1 to `count`, skewed toward small values to model popular merchants. */
function skewedInteger(random: Random, count: number): number {
  return 1 + Math.floor(count * random.next() ** 2);
}

const isOrderRequest = new Ajv().compile(ORDER_REQUEST_SCHEMA);

/** Validates an order. Returns a description of the error, or undefined if the order is valid. */
export function validateOrder(value: unknown): string | undefined {
  const [error] = (!isOrderRequest(value) && isOrderRequest.errors) || [];
  if (!error) return undefined;
  const field = error.instancePath.replaceAll("/", ".");
  const unknown: unknown = error.params["additionalProperty"];
  return `the order${field} ${error.message}${typeof unknown === "string" ? `: ${unknown}` : ""}`;
}

/**
 * Reads a JSON Lines file of orders, and skips empty lines.
 *
 * @throws {ClusterError} `bad-input`, with the number of the first invalid line.
 */
export async function readOrderFile(path: string): Promise<OrderRequest[]> {
  const text = await readFile(path, "utf8").catch((cause: Error) => {
    throw new ClusterError("bad-input", `cannot read ${path}: ${cause.message}`, { cause });
  });
  const orders = text
    .split("\n")
    .map((line, at) => (line.trim() === "" ? undefined : parseOrder(line, `${path}:${at + 1}`)))
    .filter((found) => found !== undefined);
  if (orders.length === 0) throw new ClusterError("bad-input", `${path} contains no orders`);
  return orders;
}

function parseOrder(line: string, location: string): OrderRequest {
  let value: unknown;
  try {
    value = JSON.parse(line);
  } catch (cause) {
    const reason = (cause as Error).message;
    throw new ClusterError("bad-input", `${location}: not JSON: ${reason}`, { cause });
  }
  const fault = validateOrder(value);
  if (fault !== undefined) throw new ClusterError("bad-input", `${location}: ${fault}`);
  return value as OrderRequest;
}

const WORDS: Readonly<Record<"bad" | "fair" | "good", readonly string[]>> = {
  bad: ["cold", "late", "soggy", "bland", "wrong order", "never again"],
  fair: ["okay", "a bit salty", "small portion", "as expected", "fine for lunch"],
  good: ["hot", "on time", "delicious", "generous", "friendly courier", "again soon"],
};
const MAX_PHRASES = 5;

/** Generates an endless sequence of plausible reviews. The same seed gives the same sequence. */
export function* generateReviews(seed: string | number): Generator<ReviewRequest, never> {
  const random = seededRandom(seed).fork("reviews");
  for (;;) {
    const stars = integerBetween(random, 1, 5);
    const count = integerBetween(random, 1, MAX_PHRASES);
    yield { stars, text: Array.from({ length: count }, () => phrase(random, stars)).join(", ") };
  }
}

/** Picks a phrase that matches the stars. One in ten is neutral regardless. */
function phrase(random: Random, stars: number): string {
  if (random.next() < 0.1) return pick(random, WORDS.fair);
  if (stars <= 2) return pick(random, WORDS.bad);
  return pick(random, stars === 3 ? WORDS.fair : WORDS.good);
}
