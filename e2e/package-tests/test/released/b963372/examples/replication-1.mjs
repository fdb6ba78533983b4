import { LocalLog } from "@quorate/replication";

/** A state machine: the same commands in the same order give the same state on every node. */
class Account {
  balance = 0;
  apply(entries) {
    return entries.map(({ command }) => {
      this.balance += Number(Buffer.from(command).toString());
      return Buffer.from(`balance ${this.balance}`);
    });
  }
  async *snapshot() {
    yield Buffer.from(String(this.balance));
  }
  async restore(chunks) {
    let text = "";
    for await (const chunk of chunks) text += Buffer.from(chunk).toString();
    this.balance = Number(text);
  }
}

const log = new LocalLog(new Account()); // one node, in memory: for tests
const opened = await log.openSession();
if (opened.kind !== "committed") throw new Error(opened.reason);

const session = { sessionId: opened.result, sequence: 1, answeredBelow: 1 };
for (const attempt of ["first try", "retry"]) {
  const outcome = await log.propose(Buffer.from("10"), { session });
  if (outcome.kind === "committed") console.log(attempt, Buffer.from(outcome.result).toString());
}
console.log(await log.read((account) => account.balance));
