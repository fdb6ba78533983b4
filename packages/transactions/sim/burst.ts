import { integerBetween, pick, shuffled } from "@quorate/runtime";
import { type Environment, type ParticipantName, PARTICIPANTS } from "./environment.ts";
import { SimulatedProcess } from "./simulated-process.ts";
import type { Plan, Workload } from "./workload.ts";

const TRANSACTIONS = 16;
/** Fewer, because each deadlock blocks all transactions until it is detected. */
const DEADLOCKING_TRANSACTIONS = 6;
const PLAIN_QUERIES = 6;
/** Transactions and queries arrive within this time. */
const ARRIVAL_MS = 100;
/** A full server accepts extra connections again after this time. */
const FULL_MS = 1_500;
/** Extra connections must be closed this long after their last use. */
const IDLE_MS = 2_000;

/**
 * Runs more concurrent transactions than the pools have connections, without faults. They all lock
 * one hot row and use two databases in both orders, while plain queries for that row fill the pool.
 * All must commit.
 *
 * In some seeds both databases have a hot row. That causes deadlocks that neither database can
 * detect, and `deadlockTimeoutMs` with `retries` must resolve them.
 */
export async function runBurst(environment: Environment, workload: Workload): Promise<void> {
  const { world, random, databases } = environment;
  const [hot, other] = shuffled(random, PARTICIPANTS) as [ParticipantName, ParticipantName];
  const hasDeadlocks = random.next() < 0.25;
  const poolSettings = { size: integerBetween(random, 1, 4), maxWaiting: Infinity };
  const node = world.node("burst", async (dependencies) => {
    const created = new SimulatedProcess(environment, dependencies, poolSettings);
    await created.tx.start();
    return created;
  });
  const process = await node.start();
  if (random.next() < 0.25) {
    databases[hot].isFull = true;
    world.clock.setTimer(FULL_MS, () => (databases[hot].isFull = false));
  }
  const actionProbability = pick(random, [0, 0.3]);
  const plan = (): Plan => ({
    parts: shuffled(random, [hot, other]).map((name) => ({
      name,
      rows: name === hot || hasDeadlocks ? ["hot"] : [],
      isAction: random.next() < actionProbability,
    })),
    isConcurrent: random.next() < 0.3,
    options: { timeoutMs: 15_000, retries: hasDeadlocks ? 20 : 0 },
  });
  const arrive = (): Promise<void> => world.sleep(integerBetween(random, 0, ARRIVAL_MS));
  const transact = async (): Promise<void> => {
    const outcome = await workload.run(process, plan());
    if (!("reason" in outcome)) return;
    environment.fail(
      `a transaction in a burst without faults was ${outcome.kind}: ${outcome.reason}`,
    );
  };
  const count = hasDeadlocks ? DEADLOCKING_TRANSACTIONS : TRANSACTIONS;
  const calls = [
    ...Array.from({ length: count }, () => arrive().then(transact)),
    ...Array.from({ length: PLAIN_QUERIES }, () => arrive().then(() => process.query(hot, "hot"))),
  ];
  await world.settled(Promise.all(calls), { withinMs: 120_000 });
  await world.settled(process.tx.stop());
  await world.run(IDLE_MS);
  process.checkNoLeaks();
  environment.checkNothingLeft();
  node.kill();
  process.dropConnections();
  environment.cover(hasDeadlocks ? "burst with deadlocks" : "burst");
}
