// Writes the directory `stored`: the journal of a run whose only worker was stopped during its task.
import { once } from "node:events";
import { mkdirSync, rmSync } from "node:fs";
import { committedOutputs, fileJournal, startMaster, startWorker } from "@quorate/mapreduce/cluster";
import { createMemoryNetwork } from "@quorate/transport";

mkdirSync("stored");
const network = createMemoryNetwork();
const [transport, workerTransport] = ["master", "worker"].map((name) => network.transport(name));
await Promise.all([transport.start(), workerTransport.start()]);
const plan = async () => ({ splits: [{ source: 0, split: { bytes: 1 } }], partitions: 0, spec: "as planned" });
const output = committedOutputs({ job: "nightly", output: "stored/out" })(0, 1);
const master = await startMaster(
  { job: "nightly", plan, tracker: { maxLostWorkers: 1 } },
  { transport, journal: fileJournal("stored/journal"), output },
);
const started = Promise.withResolvers();
async function runTask(_request, { signal }) {
  started.resolve();
  await once(signal, "abort");
  throw signal.reason;
}
const worker = await startWorker(
  { masters: ["master"], directory: "stored/worker" },
  { transport: workerTransport, runTask },
);
await started.promise;
await worker.stop();
await master.stop();
await Promise.all([transport.stop(), workerTransport.stop()]);
rmSync("stored/worker", { recursive: true, force: true });
