// Runs one job after another. A single lost worker fails a job.
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { resolve } from "node:path";
import { clusterJob, fileJournal, startMaster } from "@quorate/mapreduce/cluster";
import { createTcpTransport } from "@quorate/transport/tcp";
import { addresses, neverExpiring, ready, record, serverAddress } from "./drill.mjs";

const MAPS = 16;
const peers = { "worker-0": addresses[0], "worker-1": addresses[1] };
const listen = serverAddress;
const transport = createTcpTransport({ nodeId: "master", clusterId: "words", listen, peers });
await transport.start();
mkdirSync("text");
ready();

for (let count = 0; ; count++) {
  const id = `job-${count}`;
  for (let map = 0; map < MAPS; map++) writeFileSync(`text/${map}`, `${count}-${map}\n`);
  const job = clusterJob(resolve("mapreduce-job.mjs"), { job: id, slots: 2, output: id });
  const master = await startMaster(
    { ...job, tracker: { maxLostWorkers: 1 }, ...neverExpiring("deadAfterMs") },
    { transport, journal: fileJournal(`journal-${count}`), output: job.output },
  );
  record("submitted", id);
  try {
    await master.result;
    const parts = readdirSync(id).filter((name) => name.startsWith("part"));
    const words = Number(parts.map((name) => readFileSync(`${id}/${name}`, "utf8")).join(""));
    record(words === MAPS ? "done" : "failed", id, `${words} words`);
  } catch (error) {
    record("failed", id, error.message);
  }
  await master.stop();
}
