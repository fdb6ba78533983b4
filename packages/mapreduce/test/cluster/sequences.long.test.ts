import {
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { BroadcastChannel } from "node:worker_threads";
import { runJob } from "@quorate/mapreduce";
import {
  clusterJob,
  fileJournal,
  startMaster,
  startWorker,
  threadTasks,
} from "@quorate/mapreduce/cluster";
import type { StepOutputs } from "@quorate/mapreduce/cluster";
import { createMemoryNetwork } from "@quorate/transport";
import { expect, it, onTestFinished } from "vitest";

interface Night {
  readonly id: string;
  readonly count: number;
  /** The lookup data. With "hang", `setup` never returns, and the run is cancelled. */
  readonly price: number | "fail" | "hang";
  readonly currency: string;
  readonly version: string;
  /** Raises the epoch that the worker knows above that of the next run's master. */
  readonly restartsMaster?: boolean;
}

type Run = (night: Night, output: string, hanging: Promise<unknown>) => Promise<unknown>;

const FIRST: Night = { id: "monday", count: 10, price: 3, currency: "EUR", version: "v1" };
/** Each night differs from the one before in these fields. */
const CHANGES: readonly Partial<Night>[] = [
  {},
  { id: "tuesday", price: 5 },
  { price: 7, count: 20 },
  { price: "fail" },
  { price: "hang", restartsMaster: true },
  { price: 11, restartsMaster: false },
  { version: "v2" },
  { currency: "USD" },
];

const jobModule = (directory: string, version: string): string => `
  import { readFileSync } from "node:fs";
  import { defineMapJob, textFiles, textLines } from "@quorate/mapreduce";
  const directory = ${JSON.stringify(directory)};
  let calls = 0;
  export default ({ currency }) => defineMapJob({
    name: "bill",
    input: textLines(directory + "/count"),
    setup: async () => {
      const price = readFileSync(directory + "/price", "utf8");
      if (price === "hang") await new Promise(() => new BroadcastChannel(directory).postMessage(0));
      return price;
    },
    map: (line, write, { side }) => {
      if (side === "fail") throw new TypeError("no price");
      write(["${version}", ++calls, line.text() * side, currency].join(" "));
    },
    output: textFiles(),
  });`;

function createDirectory(): string {
  const directory = mkdtempSync(join(tmpdir(), "quorate-sequences-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  mkdirSync(join(directory, "node_modules/@quorate"), { recursive: true });
  symlinkSync(
    join(import.meta.dirname, "../.."),
    join(directory, "node_modules/@quorate/mapreduce"),
  );
  return directory;
}

async function expectIndependentRuns(directory: string, run: Run): Promise<void> {
  const channel = new BroadcastChannel(directory);
  onTestFinished(() => channel.close());
  const output = join(directory, "out");
  let night = FIRST;
  for (const change of CHANGES) {
    night = { ...night, ...change };
    const { count, price, currency, version } = night;
    rmSync(output, { recursive: true, force: true });
    writeFileSync(join(directory, "count"), `${count}\n`);
    writeFileSync(join(directory, "price"), String(price));
    writeFileSync(join(directory, "job.mjs"), jobModule(directory, version));
    const hanging = new Promise((resolve) => Object.assign(channel, { onmessage: resolve }));
    const result = await run(night, output, hanging).then(
      () => readFileSync(join(output, "part-00000"), "utf8"),
      (error: Error) => error.message,
    );
    const expected =
      typeof price === "number"
        ? `${version} 1 ${count * price} ${currency}\n`
        : { fail: /no price/, hang: /aborted|stopped/ }[price];
    expect(result).toMatch(version === FIRST.version ? expected : "restart this process");
  }
}

it("a run does not depend on the earlier runs of its process", async () => {
  const directory = createDirectory();
  await expectIndependentRuns(directory, ({ currency }, output, hanging) => {
    const controller = new AbortController();
    void hanging.then(() => controller.abort());
    const { signal } = controller;
    return runJob(join(directory, "job.mjs"), { output, args: { currency }, workers: 1, signal });
  });
});

it("a run does not depend on the earlier runs of its workers, even with the same ID", async () => {
  const directory = createDirectory();
  const network = createMemoryNetwork();
  await using transport = network.transport("master");
  await using ofWorker = network.transport("worker");
  await Promise.all([transport.start(), ofWorker.start()]);
  await using tasks = threadTasks();
  await using _ = await startWorker(
    { masters: ["master"], directory: join(directory, "worker"), slots: 1, heartbeatMs: 50 },
    { transport: ofWorker, runTask: tasks.runTask },
  );
  await expectIndependentRuns(directory, async (night, output, hanging) => {
    const options = { job: night.id, slots: 1, output, args: { currency: night.currency } };
    const job = clusterJob(join(directory, "job.mjs"), options);
    const journal = join(mkdtempSync(join(directory, "run-")), "journal");
    const start = (): ReturnType<typeof startMaster> =>
      startMaster(job, { transport, journal: fileJournal(journal), output: job.output });
    if (night.restartsMaster) await (await start()).stop();
    await using master = await start();
    void hanging.then(() => master.stop());
    await master.result;
  });
});

const COPIES = `
  import { defineChain, defineMapJob, textFiles, textLines } from "@quorate/mapreduce";
  const copy = (path) => defineMapJob({
    name: "copy",
    input: textLines(path),
    map: (line, write) => write(line.text()),
    output: textFiles(),
  });
  export default ({ kind, input }) =>
    kind === "chain" ? defineChain("copies", copy(input), copy) : copy(input);`;

it.each(["job", "chain"])("a %s keeps only the tasks that its own run committed", async (kind) => {
  const directory = createDirectory();
  const path = (name: string): string => join(directory, name);
  writeFileSync(path("job.mjs"), COPIES);
  const network = createMemoryNetwork();
  await using transport = network.transport("master");
  await using ofWorker = network.transport("worker");
  await Promise.all([transport.start(), ofWorker.start()]);
  await using tasks = threadTasks();
  await using _ = await startWorker(
    { masters: ["master"], directory: path("worker"), slots: 1, heartbeatMs: 50 },
    { transport: ofWorker, runTask: tasks.runTask },
  );
  const args = { kind, input: path("input") };
  const options = { job: "nightly", slots: 1, output: path("out"), args };
  let job = clusterJob(path("job.mjs"), options);
  const run = async (journal: string, output: StepOutputs): Promise<void> => {
    const dependencies = { transport, journal: fileJournal(path(journal)), output };
    await using master = await startMaster(job, dependencies);
    await master.result;
  };
  const kill = (): Promise<void> => Promise.reject(new Error("killed"));
  const killedAtEnd: StepOutputs = (step, steps) => ({
    ...job.output(step, steps),
    ...(step + 1 === steps && { finish: kill }),
  });
  let beginLate = kill;
  const pausedAtStart: StepOutputs = (step, steps) => ({
    ...job.output(step, steps),
    begin: (newRunId) => {
      beginLate = () => job.output(step, steps).begin(newRunId);
      return kill();
    },
  });

  writeFileSync(path("input"), "monday\n");
  await expect(run("monday", killedAtEnd)).rejects.toThrow("killed");
  writeFileSync(path("input"), "tuesday\n");
  await expect(run("tuesday", pausedAtStart)).rejects.toThrow("killed");
  await expect(run("tuesday", killedAtEnd)).rejects.toThrow("killed");
  await beginLate();
  await expect(run("monday", job.output)).rejects.toThrow("a later run");
  await run("tuesday", job.output);

  expect(readFileSync(path("out/part-00000"), "utf8")).toBe("tuesday\n");
  expect(readdirSync(directory).filter((name) => name.startsWith("."))).toEqual([]);

  job = clusterJob(path("job.mjs"), { ...options, args: { ...args, day: "wednesday" } });
  await expect(run("tuesday", job.output)).rejects.toMatchObject({
    code: "invalid-job",
    message: expect.stringContaining("other args or input"),
  });
  job = clusterJob(path("job.mjs"), options);
  await run("tuesday", job.output);
});

it("a cluster job fails without an output if no record has a column of csvOutput", async () => {
  const directory = createDirectory();
  const path = (name: string): string => join(directory, name);
  writeFileSync(path("input"), "1\n");
  writeFileSync(
    path("job.mjs"),
    `import { csvOutput, defineMapJob, textLines } from "@quorate/mapreduce";
    export default defineMapJob({
      name: "prices",
      input: textLines(${JSON.stringify(path("input"))}),
      map: (line, write) => write({ id: line.text(), price: 5 }),
      output: csvOutput({ columns: ["id", "prize"] }),
    });`,
  );
  const network = createMemoryNetwork();
  await using transport = network.transport("master");
  await using ofWorker = network.transport("worker");
  await Promise.all([transport.start(), ofWorker.start()]);
  await using tasks = threadTasks();
  await using _ = await startWorker(
    { masters: ["master"], directory: path("worker"), slots: 1, heartbeatMs: 50 },
    { transport: ofWorker, runTask: tasks.runTask },
  );
  const job = clusterJob(path("job.mjs"), { job: "prices", slots: 1, output: path("out") });
  // The second master replays the journal.
  for (let start = 0; start < 2; start++) {
    const dependencies = { transport, journal: fileJournal(path("journal")), output: job.output };
    await using master = await startMaster(job, dependencies);
    await expect(master.result).rejects.toThrow('no record has the column "prize"');
  }
  expect(readdirSync(directory).filter((name) => name.includes("out"))).toEqual([]);
});
