import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { VirtualClock } from "@quorate/runtime/testing";
import { expect, it } from "vitest";
import { InnerTransactions } from "../src/sql/inner-transactions.ts";

setFlagsFromString("--expose-gc");
const collectGarbage = runInNewContext("gc");
const QUERIES = 50_000;

function heapBytes() {
  collectGarbage();
  return process.memoryUsage().heapUsed;
}

it("a branch retains no memory for finished queries, in or after an inner transaction", async () => {
  const branch = new InnerTransactions(
    { dialect: "postgres", execute: async () => {} },
    new VirtualClock(),
  );
  const session = {};
  const query = (sql) => branch.run({ session, sql, send: async () => 1, acknowledge: () => 1 });
  const tenQueries = () => Promise.all(Array.from({ length: 10 }, () => query("SELECT 1")));
  await tenQueries();
  for (const statement of ["BEGIN", "COMMIT"]) {
    await query(statement);
    await tenQueries();
    const before = heapBytes();
    for (let sent = 0; sent < QUERIES; sent += 10) await tenQueries();
    expect((heapBytes() - before) / QUERIES).toBeLessThan(100);
  }
});
