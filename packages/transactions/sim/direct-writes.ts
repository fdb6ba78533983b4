import { modRevision, put, utf8 } from "@quorate/kv";
import { startLocalKv } from "@quorate/kv/local";
import { integerBetween, pause, pick, seededRandom } from "@quorate/runtime";
import { VirtualClock } from "@quorate/runtime/testing";
import { kv } from "../src/kv/kv.ts";
import { createTransactions } from "../src/transactions.ts";
import type { Environment } from "./environment.ts";
import { SagaRecords } from "./saga-records.ts";

const KEYS = ["x", "y"];
const WRITES_PER_CLIENT = 5;
/** Longest pause between two writes, and longest time for which a branch stays prepared. */
const MAX_DELAY_MS = 20;

/**
 * Runs transactions on a real key-value store while other clients write to it directly. Each write
 * sets one key to one more than the largest value of both. In a serial order, the acknowledged
 * writes therefore count from 1 up. A lost update or write skew repeats a number.
 */
export async function runDirectWrites(
  seed: string | number,
  environment: Environment,
): Promise<void> {
  const clock = new VirtualClock();
  const random = seededRandom(seed).fork("direct writes");
  const delay = (): Promise<void> => pause(clock, integerBetween(random, 1, MAX_DELAY_MS));
  const store = await startLocalKv({}, { clock, random });
  const client = await store.client();
  const decisions = new SagaRecords(clock).decisions((call) => delay().then(call));
  const participants = { stock: kv(client, clock) };
  const tx = createTransactions({ name: "shop", decisions, participants }, { clock, random });
  const acknowledged: number[] = [];

  const transact = async (): Promise<void> => {
    const outcome = await tx.run(async ({ stock }) => {
      const values = await Promise.all(KEYS.map((key) => stock.get(key)));
      const next = 1 + Math.max(...values.map((value) => Number(value ?? 0)));
      await stock.put(pick(random, KEYS), String(next));
      return next;
    });
    if (outcome.kind === "committed") acknowledged.push(outcome.value);
  };
  const writeDirectly = async (): Promise<void> => {
    const entries = await Promise.all(KEYS.map((key) => client.get(key)));
    const next = 1 + Math.max(...entries.map((entry) => (entry ? Number(utf8(entry.value)) : 0)));
    const outcome = await client.transaction({
      compares: KEYS.map((key, at) => modRevision(key, "=", entries[at]?.modRevision ?? 0)),
      success: [put(pick(random, KEYS), String(next))],
      failure: [],
    });
    if (outcome.kind !== "committed") environment.cover("direct write rejected");
    else if (outcome.result.succeeded) acknowledged.push(next);
  };
  const clients = [transact, transact, writeDirectly].map(async (write) => {
    for (let count = 0; count < WRITES_PER_CLIENT; count++) await delay().then(write);
  });
  await clock.until(
    Promise.all(clients).then(() => store.stop()),
    60_000,
  );
  const numbers = acknowledged.toSorted((one, other) => one - other);
  if (numbers.every((number, at) => number === at + 1)) return;
  throw new Error(`direct writes and transactions have no serial order: ${numbers.join()}`);
}
