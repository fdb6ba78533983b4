// Writes `stored`: a decision log with a saga whose second step ended the process that started it,
// and the eight that resumed it. The script runs itself once for each process.
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { createTransactions, logDecisions } from "@quorate/transactions";
import { clock } from "../../b963372/writing.mjs";

const TAKEOVERS = 8;
const CRASHED = 70;

async function runSaga(minute) {
  // Each process starts a minute after the previous one, whose claim has then expired.
  const wallTime = () => clock.wallTime() + minute * 60_000;
  await using decisions = logDecisions("stored", { clock: { ...clock, wallTime } });
  await using transactions = createTransactions({ name: "travel", decisions, participants: {} });
  const trip = transactions.saga("trip", (steps) =>
    steps
      .step("hotel", { run: async ({ input }) => `old hotel for ${input.to}` })
      .step("flight", { run: async () => process.exit(CRASHED) }),
  );
  await transactions.start();
  await trip.run("t1", { to: "Rome" });
}

if (process.argv[2]) {
  await assert.rejects(runSaga(Number(process.argv[2])), { code: "saga-stuck" });
} else {
  for (let minute = 0; minute <= TAKEOVERS + 1; minute++) {
    const args = [...process.execArgv, import.meta.filename, String(minute)];
    const { status } = spawnSync(process.execPath, args, { stdio: "inherit" });
    assert.equal(status, minute <= TAKEOVERS ? CRASHED : 0);
  }
}
