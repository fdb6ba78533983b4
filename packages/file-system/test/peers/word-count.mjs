// Counts the words in dfs:/texts with one worker per machine, and kills one worker during a task.
// Arguments: the node ID, the transport ports, and the WebHDFS port of each machine.
import { fork } from "node:child_process";
import { once } from "node:events";
import { resolve } from "node:path";
import { copyToDfs } from "@quorate/mapreduce";
import {
  clusterJob,
  fileJournal,
  startMaster,
  startWorker,
  threadTasks,
} from "@quorate/mapreduce/cluster";
import { createTcpTransport } from "@quorate/transport/tcp";

const [nodeId, port, ...machines] = process.argv.slice(2);
const names = ["master", "n0", "n1", "n2"];
const peers = Object.fromEntries(
  port.split(",").map((each, at) => [names[at], { host: "127.0.0.1", port: Number(each) }]),
);
const transport = createTcpTransport({ nodeId, clusterId: "words", listen: peers[nodeId], peers });
await transport.start();

if (nodeId === "master") {
  const workers = machines.map((each, at) =>
    fork(import.meta.filename, [`n${at}`, port], {
      env: { QUORATE_DFS: `http://127.0.0.1:${each}` },
    }),
  );
  await Promise.all(workers.map((worker) => once(worker, "message")));
  const job = clusterJob(resolve("job.mjs"), {
    job: "words",
    slots: 3,
    output: "words",
    splitBytes: 100_000,
  });
  const options = { ...job, heartbeatMs: 100, deadAfterMs: 3_000 };
  const master = await startMaster(options, {
    transport,
    journal: fileJournal("journal"),
    output: job.output,
  });
  const tasks = { local: 0, remote: 0 };
  for (const worker of workers) worker.on("message", (where) => tasks[where]++);
  const busy = await Promise.race(
    workers.map((worker) => once(worker, "message").then(() => worker)),
  );
  busy.kill("SIGKILL");
  await master.result;
  await copyToDfs("words", "dfs:/counted");
  process.stdout.write(JSON.stringify(tasks), () => process.exit(0));
} else {
  const threads = threadTasks();
  const runTask = (task, ...rest) => {
    const [, hosts] = /"hosts":(\[.*?\])/.exec(JSON.stringify(task)) ?? [];
    if (hosts) process.send(hosts.includes(nodeId) ? "local" : "remote");
    return threads.runTask(task, ...rest);
  };
  await startWorker(
    { masters: ["master"], directory: nodeId, slots: 1, heartbeatMs: 100 },
    { transport, runTask },
  );
  process.on("disconnect", () => process.exit()).send("ready");
}
