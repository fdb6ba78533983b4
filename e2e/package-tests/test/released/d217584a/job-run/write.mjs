// Writes the directory `stored`: a run that has committed its task but not its output, and a copy
// of its journal from before the task.
import { cpSync, mkdirSync, rmSync, writeFileSync } from "node:fs";
import { committedOutputs, fileJournal, startMaster, startWorker } from "@quorate/mapreduce/cluster";
import { createMemoryNetwork } from "@quorate/transport";

const network = createMemoryNetwork();
const transport = network.transport("master");
const ofWorker = network.transport("worker");
await Promise.all([transport.start(), ofWorker.start()]);
const plan = async () => ({
  splits: [{ source: 0, split: { bytes: 1 } }],
  partitions: 0,
  runId: "5b0c1c0e-7d55-4f0b-9a53-0f6f1f3c2a11",
  spec: "as planned",
});
const output = {
  ...committedOutputs({ job: "nightly", output: "stored/out" })(0, 1),
  finish: async () => {},
};
const start = () =>
  startMaster({ job: "nightly", plan }, { transport, journal: fileJournal("stored/journal"), output });
await (await start()).stop();
cpSync("stored/journal", "stored/planned", { recursive: true });

async function runTask({ work }) {
  const directory = `stored/.out.nightly.new/_temporary/${work.task}-${work.attempt}`;
  mkdirSync(directory);
  writeFileSync(`${directory}/part-00000`, "committed\n");
  const counts = { recordsIn: 1, recordsOut: 1, bytesIn: 1, bytesOut: 1, spills: 0, skipped: 0 };
  return { report: { counters: {}, ...counts } };
}

const master = await start();
const worker = await startWorker(
  { masters: ["master"], directory: "stored/worker" },
  { transport: ofWorker, runTask },
);
await master.result;
await master.stop();
await worker.stop();
await Promise.all([transport.stop(), ofWorker.stop()]);
rmSync("stored/worker", { recursive: true, force: true });
