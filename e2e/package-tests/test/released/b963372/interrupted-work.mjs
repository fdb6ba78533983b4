// Transactions and sagas in each state that a crash can leave. Written to every decision store.
import assert from "node:assert/strict";
import { createTransactions } from "@quorate/transactions";
import { clock, crashPoint } from "./writing.mjs";

/**
 * Runs `work(t, id)` in four transactions:
 * - `done` has committed everywhere.
 * - `decided` has a commit decision, and its branches are still prepared.
 * - `aborted` has an abort decision, and its branches are still prepared.
 * - `undecided` has prepared branches and no decision.
 */
export async function writeTransactions(store, participants, work) {
  // Without commitWith, every branch is prepared.
  const decisions = { ...store, commitWith: () => undefined };
  await decisions.start();
  for (const participant of Object.values(participants)) await participant.check();
  const coordinator = (changes) => createTransactions({ name: "shop", decisions, participants, ...changes }, { clock });
  const run = (id, changes) => coordinator(changes).run((t) => work(t, id), { id });
  const expectCommitted = (outcome) => assert.equal(outcome.kind, "committed", outcome.reason);

  expectCommitted(await run("done"));
  const unfinished = Object.entries(participants).map(([name, each]) => [name, { ...each, finish: async () => {} }]);
  expectCommitted(await run("decided", { participants: Object.fromEntries(unfinished) }));
  for (const id of ["aborted", "undecided"]) {
    const { reached, hang } = crashPoint();
    const decide = (keys, decision) => (decision === "abort" ? decisions.decide(keys, decision) : hang());
    const running = run(id, { decisions: { ...decisions, decide } });
    await Promise.race([reached, running.then(({ reason }) => assert.fail(reason))]);
  }
  assert.equal(await coordinator().outcome("aborted"), "rejected");
}

/**
 * Runs the saga hotel, flight, charge (the pivot), mail five times:
 * - `finished` ran every step.
 * - `undone` failed in charge and was compensated.
 * - `open` crashed in flight.
 * - `past-pivot` crashed in mail.
 * - `compensating` failed in charge, compensated charge and flight, and crashed compensating hotel.
 */
export async function writeSagas(store) {
  const crashes = {
    "run open/flight": crashPoint(),
    "run past-pivot/mail": crashPoint(),
    "undo compensating/hotel": crashPoint(),
  };
  // Each interrupted saga renews its claim once.
  const renewals = { open: crashPoint(), "past-pivot": crashPoint(), compensating: crashPoint() };
  const decide = (keys, decision) => {
    const [, id] = /claims\/trip\/(.+)\/2$/.exec(keys[0]) ?? [];
    return renewals[id]?.hang() ?? store.decide(keys, decision);
  };
  const options = { name: "travel", decisions: { ...store, decide }, participants: {}, overdueMs: 3_000 };
  const step = (name) => ({
    run: async ({ input, key }) => {
      await crashes[`run ${key}`]?.hang();
      if (name === "charge" && input.cents > 500) throw new Error("card declined");
      return `old ${name} for ${input.to}`;
    },
    undo: async ({ key }) => crashes[`undo ${key}`]?.hang(),
  });
  const trip = createTransactions(options, { clock }).saga("trip", (steps) =>
    steps.step("hotel", step("hotel")).step("flight", step("flight")).pivot("charge", step("charge")).step("mail", step("mail")),
  );
  assert.equal((await trip.run("finished", { to: "Köln", cents: 100 })).kind, "finished");
  assert.equal((await trip.run("undone", { to: "Oslo", cents: 900 })).kind, "undone");
  void trip.run("open", { to: "Rome", cents: 200 });
  void trip.run("past-pivot", { to: "Bern", cents: 300 });
  void trip.run("compensating", { to: "Riga", cents: 800 });
  await Promise.all([...Object.values(crashes), ...Object.values(renewals)].map(({ reached }) => reached));
}
