// Writes the directory `stored`: the journal of a run whose only task returned a value and wrote nothing.
import { mkdirSync, rmSync } from "node:fs";
import { fileJournal, startMaster, startWorker } from "@quorate/mapreduce/cluster";
import { createMemoryNetwork } from "@quorate/transport";

mkdirSync("stored");
const network = createMemoryNetwork();
const [transport, workerTransport] = ["master", "worker"].map((name) => network.transport(name));
await Promise.all([transport.start(), workerTransport.start()]);
const plan = async () => ({ splits: [{ source: 0, split: { bytes: 1 } }], partitions: 0, spec: "as planned" });
const done = async () => {};
const output = { begin: done, commit: done, discard: done, finish: done, abort: done };
const master = await startMaster({ job: "nightly", plan }, { transport, journal: fileJournal("stored/journal"), output });
const counts = { recordsIn: 1, recordsOut: 0, bytesIn: 1, bytesOut: 0, spills: 0, skipped: 0 };
const runTask = async () => ({ report: { counters: {}, ...counts, mistake: "map returned a value" } });
const worker = await startWorker(
  { masters: ["master"], directory: "stored/worker" },
  { transport: workerTransport, runTask },
);
await master.result.catch(() => {});
await worker.stop();
await master.stop();
await Promise.all([transport.stop(), workerTransport.stop()]);
rmSync("stored/worker", { recursive: true, force: true });
