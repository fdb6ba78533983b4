import { buffer } from "node:stream/consumers";
import { LocalLog } from "@quorate/replication";

const account = {
  balance: 0,
  apply(entries) {
    return entries.map(({ command }) => Buffer.from(String((this.balance += command[0]))));
  },
  async *snapshot() {
    yield Buffer.from(String(this.balance));
  },
  async restore(chunks) {
    this.balance = Number(String(await buffer(chunks)));
  },
};

const log = new LocalLog(account);
const opened = await log.openSession();
if (opened.kind !== "committed") throw new Error(opened.reason);

const session = { sessionId: opened.result, sequence: 1, answeredBelow: 1 };
for (const attempt of ["first attempt", "retry"]) {
  const outcome = await log.propose(Uint8Array.of(10), { session });
  console.log(attempt, outcome.kind, "balance:", account.balance);
}
