import assert from "node:assert/strict";
import { seededRandom } from "@quorate/runtime";
import { VirtualClock } from "@quorate/runtime/testing";
import { createTransactions, type Decisions, type Participant } from "@quorate/transactions";
import { memoryDecisions } from "../memory-decisions.ts";
import { Sequence } from "../sequence.ts";

const COORDINATOR = "coordinator";
const ID = "order-1";

/** Runs the real coordinator and its recovery on two databases that only track their branches. */
export async function twoPhaseCommit(): Promise<string> {
  const sequence = new Sequence([COORDINATOR, "orders", "stock", "decisions"]);
  const verdicts: string[] = [];
  const orders = database("orders", sequence, verdicts);
  const stock = database("stock", sequence, verdicts);
  const decisions = recordedDecisions(sequence);
  const start = async (stockAsSeen: Participant<() => Promise<void>>) => {
    const clock = new VirtualClock();
    const options = { name: "shop", decisions, participants: { orders, stock: stockAsSeen } };
    const tx = createTransactions(options, { clock, random: seededRandom(1) });
    await clock.until(tx.start());
    return { tx, clock };
  };

  // The first process stops permanently at this call: it never returns, and the clock never moves.
  await new Promise<void>((resolve, reject) => {
    const finish = (): Promise<void> => new Promise(() => resolve());
    start({ ...stock, finish })
      .then(({ tx }) => tx.run((t) => Promise.all([t.orders(), t.stock()]), { id: ID }))
      .catch(reject);
  });
  sequence.note(COORDINATOR, "crashes", "red");
  assert.deepEqual(verdicts, ["orders: commit"]);

  sequence.heading("Another process finds stock in doubt");
  const { tx, clock } = await start(stock);
  await clock.advance(10_000);
  await clock.until(tx.stop());
  assert.deepEqual(verdicts, ["orders: commit", "stock: commit"]);
  return sequence.draw("Two-phase commit, completed after a crash");
}

function database(
  name: string,
  sequence: Sequence,
  verdicts: string[],
): Participant<() => Promise<void>> {
  const prepared = new Set<string>();
  return {
    check: async () => {},
    handle: (withBranch) => () => withBranch(async () => {}),
    begin: async (branch) => ({
      rollback: async () => {},
      async prepare() {
        sequence.message(COORDINATOR, name, "prepare");
        await Promise.resolve();
        prepared.add(branch);
        sequence.message(name, COORDINATOR, "prepared");
      },
    }),
    inDoubt: async () => [...prepared].map((branch) => ({ name: branch, ageMs: 0 })),
    async finish(branch, verdict) {
      sequence.message(COORDINATOR, name, verdict);
      if (prepared.delete(branch)) verdicts.push(`${name}: ${verdict}`);
    },
  };
}

function recordedDecisions(sequence: Sequence): Decisions {
  const store = memoryDecisions();
  const verdictIn = (decision: string): string => (decision === "abort" ? "abort" : "commit");
  // The picture omits the record that a process uses when it starts.
  const isOfOrder = (keys: readonly string[]): boolean => keys.some((key) => key.includes(ID));
  return {
    ...store,
    async decide(keys, decision) {
      if (!isOfOrder(keys)) return store.decide(keys, decision);
      sequence.message(COORDINATOR, "decisions", `write the decision: ${verdictIn(decision)}`);
      const stored = await store.decide(keys, decision);
      sequence.note("decisions", `stored: ${verdictIn(stored)}`, "green");
      return stored;
    },
    async find(keys) {
      const stored = await store.find(keys);
      if (stored === undefined || !isOfOrder(keys)) return stored;
      sequence.message(COORDINATOR, "decisions", "read the decision");
      sequence.message("decisions", COORDINATOR, verdictIn(stored));
      return stored;
    },
  };
}
