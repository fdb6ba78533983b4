import { text } from "node:stream/consumers";
import { type Committed, LocalLog, type StateMachine } from "@quorate/replication";

class Account implements StateMachine {
  balance = 0;
  apply(entries: readonly Committed[]) {
    return entries.map(({ command }) => Buffer.from(String((this.balance += command[0] ?? 0))));
  }
  async *snapshot() {
    yield Buffer.from(String(this.balance));
  }
  async restore(chunks: AsyncIterable<Uint8Array>) {
    this.balance = Number(await text(chunks));
  }
}

const log = new LocalLog(new Account());
const opened = await log.openSession();
if (opened.kind !== "committed") throw new Error(opened.reason);

const session = { sessionId: opened.result, sequence: 1, answeredBelow: 1 };
for (const attempt of ["first attempt", "retry"]) {
  const outcome = await log.propose(Uint8Array.of(10), { session });
  console.log(attempt, outcome.kind, "balance:", log.machine.balance);
}
