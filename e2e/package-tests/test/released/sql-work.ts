// The application of a release's `sql-work.mjs`. Its SQL is valid in PostgreSQL and MariaDB.
import { createTransactions, type Decisions, type Participant } from "@quorate/transactions";
import { expect } from "vitest";
import { recoverTransactions } from "./interrupted-work.ts";

export const hold = {
  try: (db, { id, count }) => db.query(`insert into holds values ('${id}', ${count}, 'held')`),
  confirm: (db, { id }) => db.query(`update holds set state = 'confirmed' where id = '${id}'`),
  cancel: (db, { id }) => db.query(`update holds set state = 'cancelled' where id = '${id}'`),
};

export interface SqlApplication {
  readonly decisions: Decisions;
  readonly participants: { readonly direct: Participant; readonly undo: Participant };
  /** Runs a statement outside any transaction and returns its rows. */
  readonly query: (sql: string) => Promise<readonly object[]>;
  /** The driver's error code for a write to a locked row. */
  readonly lockedCode: string;
}

/** Recovers the stored transactions, checks every row, and runs new ones over the old triggers. */
export async function expectSqlRecovery(application: SqlApplication): Promise<void> {
  const { decisions, participants, query, lockedCode } = application;
  const rowsOf = async (table: string) =>
    (await query(`select * from ${table} order by id`)).map(Object.values);
  const update = "update items set dish = 'rice' where id = 'undecided/updated'";

  await recoverTransactions(decisions, participants, async () => {
    await expect(query(update)).rejects.toMatchObject({ code: lockedCode });
  });
  expect(await rowsOf("orders")).toEqual([["decided"], ["done"]]);
  expect(await rowsOf("holds")).toEqual([
    ["aborted", 2, "cancelled"],
    ["decided", 2, "confirmed"],
    ["done", 2, "confirmed"],
    ["undecided", 2, "cancelled"],
  ]);
  const items = [
    ["aborted/deleted", null],
    ["aborted/updated", "Käse"],
    ["decided/inserted", "tea"],
    ["decided/updated", "soup"],
    ["done/inserted", "tea"],
    ["done/updated", "soup"],
    ["undecided/deleted", null],
    ["undecided/updated", "Käse"],
  ];
  expect(await rowsOf("items")).toEqual(items);

  // The first participant commits with the decision, so `undo` has to record its changes.
  const transactions = createTransactions({ name: "shop", decisions, participants });
  const outcome = await transactions.run(async (t) => {
    await t.direct.query("insert into orders values ('new')");
    await t.undo.query(update);
  });
  expect(outcome).toMatchObject({ kind: "committed" });
  expect(await rowsOf("items")).toEqual([...items.slice(0, -1), ["undecided/updated", "rice"]]);
}
