// Writes the directory `stored`: a file journal, and the commands of a replicated one. Each has a
// record that exceeds its log's limit, and then a small one.
import { mkdirSync, writeFileSync } from "node:fs";
import { fileJournal, JournalMachine, ReplicatedJournal } from "@quorate/mapreduce/cluster";
import { LocalLog } from "@quorate/replication";

async function write(journal, bytes) {
  await journal.open();
  await journal.append(Buffer.alloc(bytes, '{"file":"a"},'));
  await journal.append(Buffer.from("next"));
  await journal.close();
}

mkdirSync("stored");
await write(fileJournal("stored/journal"), 2 ** 26);

const commands = [];
const log = new LocalLog(new JournalMachine());
const propose = log.propose.bind(log);
log.propose = async (command, options) => {
  if (command.length > 2_000) return { kind: "rejected", reason: "too-large" };
  commands.push(Buffer.from(command).toString());
  return propose(command, options);
};
await write(new ReplicatedJournal(log, "job"), 20_000);
writeFileSync("stored/commands.json", JSON.stringify(commands));
