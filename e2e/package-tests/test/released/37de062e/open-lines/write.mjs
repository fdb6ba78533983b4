// Writes the directory `stored`: the journal of a run whose only task read half a line of `input.txt`.
import { mkdirSync, rmSync, writeFileSync } from "node:fs";
import { fileJournal, startMaster, startWorker } from "@quorate/mapreduce/cluster";
import { crc32c } from "@quorate/runtime/crc32c/internal";
import { createMemoryNetwork } from "@quorate/transport";

mkdirSync("stored");
process.chdir("stored");
writeFileSync("input.txt", "b=1200\n");
const network = createMemoryNetwork();
const [transport, workerTransport] = ["master", "worker"].map((name) => network.transport(name));
await Promise.all([transport.start(), workerTransport.start()]);
const plan = async () => ({ splits: [{ source: 0, split: { bytes: 1 } }], partitions: 0, spec: "as planned" });
const done = async () => {};
const output = { begin: done, commit: done, discard: done, finish: done, abort: done };
const master = await startMaster({ job: "nightly", plan }, { transport, journal: fileJournal("journal"), output });
const counts = { recordsIn: 1, recordsOut: 1, bytesIn: 1, bytesOut: 1, spills: 0, skipped: 0 };
const openLines = [{ file: "input.txt", bytes: 4, checksum: crc32c(Buffer.from("b=12")) }];
const runTask = async () => ({ report: { counters: {}, ...counts, openLines } });
const worker = await startWorker(
  { masters: ["master"], directory: "worker" },
  { transport: workerTransport, runTask },
);
await master.result.catch((error) => console.log(error.message));
await worker.stop();
await master.stop();
await Promise.all([transport.stop(), workerTransport.stop()]);
rmSync("worker", { recursive: true, force: true });
