import { readFileSync } from "node:fs";
import { join } from "node:path";
import {
  fileJournal,
  type JobJournal,
  JournalMachine,
  ReplicatedJournal,
} from "@quorate/mapreduce/cluster";
import { LocalLog } from "@quorate/replication";
import { describe, expect, it } from "vitest";
import { releases, storedData } from "./releases.ts";

async function expectPlan(journal: JobJournal, bytes: number): Promise<void> {
  const [plan, ...rest] = (await journal.open()).records;
  await journal.close();
  expect(Buffer.alloc(bytes, '{"file":"a"},').equals(plan!)).toBe(true);
  expect(rest.map((record) => Buffer.from(record).toString())).toEqual(["next"]);
}

describe.each(releases("large-plans"))("a MapReduce record that $release deflated", (recording) => {
  it("is read whole from a file journal", async () => {
    await expectPlan(fileJournal(join(await storedData(recording), "journal")), 2 ** 26);
  });

  it("is read whole from a replicated journal", async () => {
    const commands = readFileSync(join(await storedData(recording), "commands.json"), "utf8");
    await using log = new LocalLog(new JournalMachine());
    for (const command of JSON.parse(commands)) await log.propose(Buffer.from(command));
    await expectPlan(new ReplicatedJournal(log, "job"), 20_000);
  });
});
