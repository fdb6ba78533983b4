import { type Clock, integerBetween, seededRandom } from "@quorate/runtime";
import { describe, expect, it } from "vitest";
import { InnerTransactions } from "../src/sql/inner-transactions.ts";

/** A branch whose statements only append rows, with a clock that fires when `stall` is called. */
function createBranch() {
  const rows: string[] = [];
  const savepoints: { readonly name: string; readonly rows: number }[] = [];
  const timers = new Set<() => void>();
  const clock: Clock = {
    now: () => 0,
    wallTime: () => 0,
    setTimer: (_delayMs, fire) => {
      timers.add(fire);
      return { cancel: () => void timers.delete(fire) };
    },
  };
  const execute = async (sql: string): Promise<void> => {
    await Promise.resolve();
    const words = sql.split(" ");
    const command = words[0];
    const name = words.at(-1)!;
    if (command === "insert") return void rows.push(name);
    if (command === "savepoint") return void savepoints.push({ name, rows: rows.length });
    const at = savepoints.findLastIndex((each) => each.name === name);
    if (at < 0) throw new Error(`unexpected statement: ${sql}`);
    if (command === "rollback") rows.length = savepoints[at]!.rows;
    savepoints.length = command === "rollback" ? at + 1 : at;
  };
  const inner = new InnerTransactions({ dialect: "postgres", execute }, clock);
  const connect = () => {
    const session = {};
    return (sql: string) => inner.run({ session, sql, send: () => execute(sql), acknowledge() {} });
  };
  const stall = (): void => {
    for (const fire of Array.from(timers)) if (timers.delete(fire)) fire();
  };
  return { rows, inner, connect, stall };
}

/** Runs random concurrent sessions, and returns the rows that they expect to remain. */
async function runSessions(seed: number, isEntangled: boolean) {
  const random = seededRandom(`sessions ${seed}`);
  const chance = (percent: number): boolean => integerBetween(random, 1, 100) <= percent;
  const branch = createBranch();
  const expected: string[] = [];
  let next = 0;
  const session = async (depth: number): Promise<void> => {
    const query = branch.connect();
    const isTransaction = chance(70);
    const written: string[] = [];
    if (isTransaction) await query("begin");
    for (let steps = integerBetween(random, 0, 3); steps > 0; steps--) {
      const isDiscarded = isTransaction && chance(15);
      if (isDiscarded) await query("savepoint own");
      const row = String(next++);
      await query(`insert ${row}`);
      if (isEntangled && depth < 2 && chance(20)) await session(depth + 1);
      if (isDiscarded) await query("rollback to own");
      else written.push(row);
    }
    const commits = !isTransaction || chance(75);
    if (isTransaction) await query(commits ? "commit" : "rollback");
    if (commits) expected.push(...written);
  };
  const progress = { isDone: false };
  const all = Promise.allSettled([0, 0, 0].map(session)).then(() => (progress.isDone = true));
  for (let ticks = 0; !progress.isDone; ticks++) {
    if (ticks > 100_000) throw new Error(`seed ${seed} deadlocks`);
    if (isEntangled && chance(10)) branch.stall();
    await Promise.resolve();
  }
  await all;
  return { ...branch, expected };
}

describe("inner transactions on one branch", () => {
  it("independent sessions commit and roll back on their own, without a timer", async () => {
    for (let seed = 0; seed < 200; seed++) {
      const { inner, rows, expected } = await runSessions(seed, false);
      inner.verify();
      expect(rows.toSorted(), `seed ${seed}`).toEqual(expected.toSorted());
    }
  });

  it("interdependent sessions lose no acknowledged write, or fail the branch", async () => {
    let verified = 0;
    for (let seed = 0; seed < 500; seed++) {
      const { inner, rows, expected } = await runSessions(seed, true);
      try {
        inner.verify();
      } catch (error) {
        expect(String(error), `seed ${seed}`).toContain("would also discard");
        continue;
      }
      verified++;
      expect(rows.toSorted(), `seed ${seed}`).toEqual(expected.toSorted());
    }
    expect(verified).toBeGreaterThan(100);
  });

  it.each([
    ["insert 2", 1],
    ["begin", 3],
  ])("%s waits for an idle inner transaction for %i periods of 500 ms", async (sql, periods) => {
    for (const idle of [periods - 1, periods]) {
      const { connect, stall } = createBranch();
      const first = connect();
      await first("begin");
      await first("insert 1");
      const waiting = connect()(sql);
      for (let period = 0; period < idle; period++) stall();
      const outcome = await first("rollback").then(() => "rolled back", String);
      expect(outcome).toContain(idle < periods ? "rolled back" : "idle while they waited");
      await waiting;
    }
  });

  it.each([
    [["commit"], "no matching BEGIN"],
    [["begin", "commit", "rollback"], "no matching BEGIN"],
    [["begin", "begin", "commit"], "sent twice"],
    [["begin"], "still open"],
    [["insert 1; commit"], "a query of its own"],
  ])("%j fails the branch, even if the error is caught", async (statements, reason) => {
    const { inner, connect } = createBranch();
    const query = connect();
    for (const sql of statements) await query(sql).catch(() => {});
    expect(() => inner.verify()).toThrow(reason);
  });

  it("fails the branch when more than 100,000 queries wait", async () => {
    const { inner, connect } = createBranch();
    const query = connect();
    await Promise.all(Array.from({ length: 100_001 }, () => query("insert 1")));
    inner.verify();
    await Promise.allSettled(Array.from({ length: 100_002 }, () => query("insert 1")));
    expect(() => inner.verify()).toThrow("more than 100000 queries");
  });

  it("drained waits for queries that the application did not await", async () => {
    const { inner, connect, rows } = createBranch();
    for (const row of [1, 2, 3]) void connect()(`insert ${row}`);
    await inner.drained();
    expect(rows).toEqual(["1", "2", "3"]);
  });
});
