import { mkdtemp, readdir, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { createMemoryNetwork } from "@quorate/transport"; // in production: ./tcp
import {
  clusterJob,
  fileJournal,
  startMaster,
  startWorker,
  threadTasks,
} from "@quorate/mapreduce/cluster";

const folder = await mkdtemp(join(process.cwd(), ".example-"));
await writeFile(join(folder, "text"), "to be or not to be\n");
await writeFile(
  join(folder, "job.mjs"),
  `import { textLines } from "@quorate/mapreduce";
   import { wordCount } from "@quorate/mapreduce/jobs";
   export default wordCount({ input: textLines(${JSON.stringify(join(folder, "text"))}) });`,
);

const network = createMemoryNetwork();
const workers = await Promise.all(
  ["w1", "w2"].map(async (name) => {
    const transport = network.transport(name);
    await transport.start();
    const tasks = threadTasks();
    const options = { masters: ["master"], folder: join(folder, name), heartbeatMs: 50 };
    return { tasks, worker: await startWorker(options, { transport, runTask: tasks.runTask }) };
  }),
);

const transport = network.transport("master");
await transport.start();
const output = join(folder, "words");
const job = clusterJob(pathToFileURL(join(folder, "job.mjs")), {
  job: "words-1",
  slots: 2,
  output,
});
const journal = fileJournal(join(folder, "journal"));
const master = await startMaster(job, { transport, journal, output: job.output });
const { maps, reduces } = await master.result;
console.log(`${maps.tasks} maps, ${reduces.tasks} reduces: ${await readdir(output)}`);

await master.stop();
for (const { worker, tasks } of workers) {
  await worker.stop();
  await tasks.stop();
}
await rm(folder, { recursive: true });
