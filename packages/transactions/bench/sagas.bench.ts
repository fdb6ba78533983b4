import { randomUUID } from "node:crypto";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import {
  type BenchOptions,
  defineBench,
  measured,
  reportMissingPeer,
  type Row,
  type Run,
} from "@quorate/bench";
import { noPostgres } from "@quorate/servers";
import {
  createTransactions,
  type Decisions,
  logDecisions,
  postgresDecisions,
} from "../src/index.ts";
import { dbos, restate } from "../test/peers/peers.ts";
import { addOnce, Bank, CLIENTS, rate, takeBack, type Teller } from "./bank.ts";
import { startDbos } from "./dbos.ts";
import { startRestate } from "./restate.ts";

/** Transfers as a saga of two steps, the first of which has a compensation. */
async function startSaga(bank: Bank, decisions: Decisions): Promise<Teller> {
  const tx = createTransactions({ name: "bench", decisions, participants: {} });
  const saga = tx.saga<number>("transfer", (steps) =>
    steps
      .step("take", {
        run: ({ input, key }) => addOnce(bank.north, -1, input, key),
        compensate: ({ input, key }) => takeBack(bank.north, -1, input, key),
      })
      .step("give", { run: ({ input, key }) => addOnce(bank.south, 1, input, key) }),
  );
  await tx.start();
  const transfer = async (account: number): Promise<void> => {
    const end = await saga.run(randomUUID(), account);
    if (end.kind !== "finished") throw new Error(end.reason);
  };
  return { transfer, stop: () => tx.stop() };
}

async function compare(
  options: BenchOptions,
  tellers: Readonly<Record<string, Teller>>,
): Promise<Row | undefined> {
  const count = options.quick ? 16 : 2_000;
  const runs = Object.entries(tellers).map(([name, { transfer }]): [string, Run] => {
    return [name, () => rate(count, transfer)];
  });
  const { ours, ...peers } = Object.fromEntries(runs) as Record<"ours", Run>;
  return measured<string>(options, {
    case: `transfers as sagas of two steps, ${CLIENTS} clients`,
    unit: "transfers/s",
    ours,
    peers,
    ...(dbos.isThere && {
      goal: ({ ours: value, peers: { DBOS } }) => ({ goal: 5 * DBOS!, met: value >= 5 * DBOS! }),
    }),
  });
}

export default defineBench(async (options) => {
  if (noPostgres) {
    reportMissingPeer("PostgreSQL", noPostgres);
    return [];
  }
  for (const [name, { isThere }] of Object.entries({ DBOS: dbos, Restate: restate })) {
    if (!isThere) reportMissingPeer(name, "run packages/transactions/test/peers/fetch");
  }
  const directory = await mkdtemp(join(tmpdir(), "quorate-decisions-"));
  const log = logDecisions(directory);
  const row = await Bank.with(async (bank) => {
    const tellers: Record<string, Teller> = {};
    try {
      tellers["ours"] = await startSaga(bank, log);
      tellers["ours, decisions in PostgreSQL"] = await startSaga(
        bank,
        postgresDecisions(bank.north),
      );
      if (dbos.isThere) tellers["DBOS"] = await startDbos(bank);
      if (restate.isThere) tellers["Restate"] = await startRestate(bank);
      return await compare(options, tellers);
    } finally {
      for (const teller of Object.values(tellers)) await teller.stop();
    }
  });
  await log.close();
  await rm(directory, { recursive: true });
  return [row];
});
