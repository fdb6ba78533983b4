// Recovery of the work that a release's `typed-work/write.mjs` left unfinished.
import { createTransactions, type Decisions, type Participant } from "@quorate/transactions";
import { expect } from "vitest";
import { CENTURY_MS, recoverTransactions } from "./interrupted-work.ts";
import type { SqlApplication } from "./sql-work.ts";

/** Has a part of each type that `$quorate:types` can name. */
export const TYPED = {
  cents: 2n ** 64n,
  due: new Date("2025-06-01T00:00:00Z"),
  lines: new Map([["Käse", new Set([-0.5, Number.NaN])]]),
  bytes: [Buffer.from([0, 255]), Uint8Array.of(1), Uint8Array.of(2).buffer],
  odd: [undefined, -0, "a\0\uD800", { "\0": 1 }],
};

/** Checks the step list, the error record, the abandoned saga and the values in the journals. */
export async function expectTypedSagasToResume(decisions: Decisions): Promise<void> {
  const options = { name: "billing", decisions, participants: {}, keepMs: CENTURY_MS };
  await using transactions = createTransactions(options);
  const unexpected = { run: async () => "must not run" };
  const invoice = transactions.saga("invoice", (steps) =>
    steps
      .step("draft", unexpected)
      .pivot("charge", unexpected)
      .step("mail", { run: async ({ input }) => input })
      .step("added", unexpected),
  );
  expect(await transactions.openSagas()).toMatchObject([
    { id: "retrying", state: "waiting", step: "mail", lastError: "mailbox full" },
  ]);
  expect(await invoice.run("retrying", TYPED)).toStrictEqual({
    kind: "finished",
    results: { draft: TYPED, charge: 7n, mail: TYPED },
  });
  await expect(invoice.run("abandoned", TYPED)).rejects.toMatchObject({ code: "saga-abandoned" });
  expect(await transactions.openSagas()).toEqual([]);
}

interface TypedApplication extends Omit<SqlApplication, "participants"> {
  readonly direct: (actions) => Participant;
  readonly undo: Participant;
  /** An SQL expression that returns the column `data` as text, and its value in restored rows. */
  readonly data: { readonly sql: string; readonly restored: string };
}

/** Recovers the stored transactions, and checks every row and the input of every action. */
export async function expectTypedSqlRecovery(application: TypedApplication): Promise<void> {
  const { decisions, direct, undo, query, lockedCode, data } = application;
  const rowsOf = async (sql: string) => (await query(`${sql} order by id`)).map(Object.values);
  const ended = {};
  const end =
    (how: string) =>
    async (_db, { id, ...input }) =>
      void (ended[id] = [how, input]);
  const hold = { try: async () => {}, confirm: end("confirm"), cancel: end("cancel") };
  const write = () => query("delete from items where id = 'undecided/updated'");

  await recoverTransactions(decisions, { "main-db": direct({ hold }), undo }, async () => {
    await expect(write()).rejects.toMatchObject({ code: lockedCode });
  });
  expect(await rowsOf("select id from orders")).toEqual([["decided"], ["done"]]);
  expect(ended).toStrictEqual({
    aborted: ["cancel", TYPED],
    decided: ["confirm", TYPED],
    undecided: ["cancel", TYPED],
  });
  expect(await rowsOf(`select id, ${data.sql} from items`)).toEqual([
    ["aborted/deleted", data.restored],
    ["aborted/updated", data.restored],
    ["decided/inserted", null],
    ["decided/updated", null],
    ["done/inserted", null],
    ["done/updated", null],
    ["undecided/deleted", data.restored],
    ["undecided/updated", data.restored],
  ]);
  await write();
}
