// Recovery of the transactions and sagas that a release's `interrupted-work.mjs` left unfinished.
import { createTransactions, type Decisions, type Participants } from "@quorate/transactions";
import { expect, vi } from "vitest";

/** The fixtures get older every day, and their decisions must not expire. */
export const CENTURY_MS = 100 * 365 * 86_400_000;
const POLL = { timeout: 30_000, interval: 20 };

/**
 * Recovers in two stages. First only transactions with a decision are resolved, and
 * `whileUndecided` is called. Then the undecided one is overdue and is rolled back.
 */
export async function recoverTransactions(
  decisions: Decisions,
  participants: Participants,
  whileUndecided: () => Promise<void>,
): Promise<void> {
  const failures: Error[] = [];
  const onFailure = (error: Error) => void failures.push(error);
  const options = { name: "shop", decisions, participants, keepMs: CENTURY_MS, onFailure };
  const expectInDoubt = (transactions, ids: readonly string[]) =>
    vi.waitFor(async () => {
      expect(failures).toEqual([]);
      expect(new Set((await transactions.inDoubt()).map(({ id }) => id))).toEqual(new Set(ids));
    }, POLL);

  await using patient = createTransactions({ ...options, overdueMs: CENTURY_MS / 2 });
  await patient.start();
  await expectInDoubt(patient, ["undecided"]);
  await whileUndecided();
  await patient.stop();

  // PostgreSQL dates a prepared transaction from the moment at which the dump was loaded.
  await using impatient = createTransactions({ ...options, overdueMs: 100 });
  await impatient.start();
  await expectInDoubt(impatient, []);
  for (const id of ["done", "decided"]) {
    expect(await impatient.run(async () => {}, { id })).toEqual({ kind: "repeated", id });
    expect(await impatient.outcome(id)).toBe("committed");
  }
  expect(await impatient.run(async () => {}, { id: "aborted" })).toMatchObject({
    kind: "rejected",
  });
  expect(await impatient.outcome("undecided")).toBe("rejected");
}

/** Checks that the open sagas resume automatically, and that no recorded step runs again. */
export async function expectSagasToResume(decisions: Decisions): Promise<void> {
  const calls: string[] = [];
  const step = (name: string) => ({
    run: async ({ input, key }) => {
      calls.push(`run ${key}`);
      return `new ${name} for ${input.to}`;
    },
    undo: async ({ input, key }) => void calls.push(`undo ${key} for ${input.to}`),
  });
  const options = { name: "travel", decisions, participants: {}, keepMs: CENTURY_MS };
  await using transactions = createTransactions(options);
  const trip = transactions.saga("trip", (steps) =>
    steps
      .step("hotel", step("hotel"))
      .step("flight", step("flight"))
      .pivot("charge", step("charge"))
      .step("mail", step("mail")),
  );
  await transactions.start();
  const remaining = [
    "run open/charge",
    "run open/flight",
    "run open/mail",
    "run past-pivot/mail",
    "undo compensating/hotel for Riga",
  ];
  await vi.waitFor(() => expect(calls.toSorted()).toEqual(remaining), POLL);

  const outcomeOf = (id: string) => trip.run(id, undefined);
  const declined = { kind: "undone", step: "charge", reason: "card declined" };
  expect(await outcomeOf("finished")).toEqual(finished("Köln", 4));
  expect(await outcomeOf("undone")).toEqual(declined);
  expect(await outcomeOf("open")).toEqual(finished("Rome", 1));
  expect(await outcomeOf("past-pivot")).toEqual(finished("Bern", 3));
  expect(await outcomeOf("compensating")).toEqual(declined);
  expect(calls.toSorted()).toEqual(remaining);
  expect(await trip.run("new", { to: "Graz" })).toEqual(finished("Graz", 0));
}

/** The outcome of a saga whose first `oldSteps` steps were run by the earlier release. */
function finished(city: string, oldSteps: number) {
  const results = ["hotel", "flight", "charge", "mail"].map((name, at) => [
    name,
    `${at < oldSteps ? "old" : "new"} ${name} for ${city}`,
  ]);
  return { kind: "finished", results: Object.fromEntries(results) };
}
