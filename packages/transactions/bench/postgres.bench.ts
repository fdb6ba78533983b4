import {
  type BenchOptions,
  defineBench,
  measured,
  reportMissingPeer,
  type Row,
} from "@quorate/bench";
import { hasProgram, noPostgres } from "@quorate/servers";
import { execFileSync } from "node:child_process";
import type pg from "pg";
import {
  createTransactions,
  type Participant,
  postgres,
  postgresDecisions,
  type PostgresHandle,
  postgresUndo,
} from "../src/index.ts";
import { ACCOUNTS, ADD, Bank, CLIENTS, rate, type Transfer } from "./bank.ts";

async function syncsPerTransfer(
  bank: Bank,
  count: number,
  transfer: Transfer,
): Promise<{ value: number }> {
  const before = await bank.syncs();
  for (let at = 1; at <= count; at++) await transfer(at);
  return { value: ((await bank.syncs()) - before) / count };
}

/** PostgreSQL's benchmark tool. It stands for a program that does not use this package. */
const PGBENCH = "pgbench";

function pgbenchRate(bank: Bank, table: string, count: number): { value: number } {
  const { port = 0 } = bank.north.options;
  const server = ["-h", "127.0.0.1", "-p", String(port), "-U", "postgres", "postgres"];
  const load = ["-n", "-c", String(CLIENTS), "-t", String(Math.ceil(count / CLIENTS)), "-f", "-"];
  const input = `\\set id random(1, ${ACCOUNTS})
    update ${table} set cents = cents + 1 where id = :id;`;
  const report = execFileSync(PGBENCH, [...load, ...server], {
    input,
    encoding: "utf8",
    stdio: ["pipe", "pipe", "ignore"],
  });
  return { value: Number(/^tps = ([\d.]+)/m.exec(report)![1]) };
}

async function rows(options: BenchOptions, bank: Bank): Promise<(Row | undefined)[]> {
  const startCoordinator = async (
    kind: (pool: pg.Pool) => Participant<PostgresHandle<pg.Pool["query"]>>,
    table: string,
  ) => {
    const tx = createTransactions({
      name: "bench",
      decisions: postgresDecisions(bank.north),
      participants: { north: kind(bank.north), south: kind(bank.south) },
    });
    await tx.start();
    const add = ADD.replace("accounts", table);
    const transfer: Transfer = async (account) => {
      const outcome = await tx.run((t) =>
        Promise.all([t.north.query(add, [1, account]), t.south.query(add, [1, account])]),
      );
      if (outcome.kind !== "committed") throw new Error(outcome.kind);
    };
    return { tx, transfer };
  };
  const { tx, transfer: ours } = await startCoordinator(postgres, "accounts");
  const { tx: undoing, transfer: undone } = await startCoordinator(postgresUndo, "guarded");
  const count = options.quick ? 16 : 2_000;
  const serialCount = options.quick ? 5 : 100;
  const hasPgbench = hasProgram(PGBENCH);
  if (!hasPgbench) reportMissingPeer(PGBENCH, "not installed (apt-get install postgresql)");
  const found = [
    await measured(options, {
      case: `transfers between two PostgreSQL servers, ${CLIENTS} clients`,
      unit: "transfers/s",
      ours: () => rate(count, ours),
      peers: {
        "ours, by postgresUndo": () => rate(count, undone),
        "2PC by hand": () => rate(count, bank.byHand),
        "two plain commits": () => rate(count, bank.plain),
      },
      goal: ({ ours: value, peers }) => {
        const goal = 0.95 * peers["2PC by hand"];
        return { goal, met: value >= goal };
      },
    }),
    await measured(options, {
      case: "writes to the disk for a transfer, one client",
      unit: "syncs",
      ours: () => syncsPerTransfer(bank, serialCount, ours),
      peers: {
        "ours, by postgresUndo": () => syncsPerTransfer(bank, serialCount, undone),
        "2PC by hand": () => syncsPerTransfer(bank, serialCount, bank.byHand),
        "two plain commits": () => syncsPerTransfer(bank, serialCount, bank.plain),
      },
      goal: ({ ours: value }) => ({ goal: 3.2, met: value <= 3.2 }),
    }),
    hasPgbench
      ? await measured(options, {
          case: `updates by a program outside, of a table under triggers, ${CLIENTS} clients`,
          unit: "updates/s",
          ours: async () => pgbenchRate(bank, "guarded", 10 * count),
          peers: { "a table without": async () => pgbenchRate(bank, "accounts", 10 * count) },
          goal: ({ ours: value, peers }) => {
            const goal = 0.9 * peers["a table without"];
            return { goal, met: value >= goal };
          },
        })
      : undefined,
  ];
  await Promise.all([tx.stop(), undoing.stop()]);
  return found;
}

export default defineBench(async (options) => {
  if (noPostgres) {
    reportMissingPeer("PostgreSQL", noPostgres);
    return [];
  }
  return Bank.with((bank) => rows(options, bank));
});
