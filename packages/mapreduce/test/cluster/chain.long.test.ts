import { mkdir, mkdtemp, readdir, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { createMemoryNetwork } from "@quorate/transport";
import { describe, expect, test } from "vitest";
import {
  clusterJob,
  fileJournal,
  type Master,
  type MasterDependencies,
  type MasterOptions,
  startMaster,
  startWorker,
  threadTasks,
} from "@quorate/mapreduce/cluster";
import type { StepOutputs } from "@quorate/mapreduce/cluster";
import { runJob } from "@quorate/mapreduce";

const CHAIN = pathToFileURL(join(import.meta.dirname, "../executors/jobs/three-steps.ts"));

const HALVING = pathToFileURL(join(import.meta.dirname, "../executors/jobs/halving.ts"));

/** A chain and its files, on a cluster that runs in one process. */
class Chain implements AsyncDisposable {
  readonly directory: string;
  readonly #network = createMemoryNetwork();
  readonly #stops: (() => Promise<unknown>)[] = [];

  constructor(directory: string) {
    this.directory = directory;
    this.#stops.push(() => rm(directory, { recursive: true, force: true }));
  }

  get #common(): { input: string; partitions: number; splitBytes: number } {
    return { input: join(this.directory, "in"), partitions: 3, splitBytes: 200 };
  }

  runAlone(): ReturnType<typeof runJob> {
    return runJob(CHAIN, { ...this.#common, output: join(this.directory, "alone"), workers: 1 });
  }

  /** @param change Returns overrides for the result of `clusterJob`. */
  async master(
    name: string,
    change: (
      job: ReturnType<typeof clusterJob>,
    ) => Partial<MasterOptions & MasterDependencies> = () => ({}),
  ): Promise<Master> {
    const transport = this.#network.transport(name);
    await transport.start();
    this.#stops.unshift(() => transport.stop());
    const output = join(this.directory, "out");
    const job = clusterJob(CHAIN, { ...this.#common, output, job: "chain", slots: 2 });
    const journal = fileJournal(join(this.directory, "journal"));
    const changed = { ...job, ...change(job) };
    const master = await startMaster(
      { ...changed, heartbeatMs: 10 },
      { transport, journal, output: changed.output },
    );
    this.#stops.unshift(() => master.stop());
    return master;
  }

  async worker(name: string): Promise<void> {
    const transport = this.#network.transport(name);
    await transport.start();
    const tasks = threadTasks();
    const options = {
      masters: ["m1", "m2"],
      directory: join(this.directory, name),
      heartbeatMs: 10,
    };
    const worker = await startWorker(options, { transport, runTask: tasks.runTask });
    this.#stops.unshift(async () => {
      await worker.stop();
      await tasks.stop();
      await transport.stop();
    });
  }

  /** Lists everything except the input, the journal and the workers' directories. */
  async left(): Promise<string[]> {
    return (await readdir(this.directory))
      .filter((name) => !/^(in|journal|w\d)$/.test(name))
      .sort();
  }

  async parts(output: string): Promise<string[]> {
    const names = (await readdir(join(this.directory, output))).filter(
      (name) => name !== "_SUCCESS",
    );
    return Promise.all(
      names.sort().map((name) => readFile(join(this.directory, output, name), "utf8")),
    );
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const stop of this.#stops) await stop();
  }
}

async function withChain(use: (chain: Chain) => Promise<void>, text = TEXT): Promise<void> {
  const chain = new Chain(await mkdtemp(join(tmpdir(), "quorate-chain-")));
  try {
    await mkdir(join(chain.directory, "in"));
    await writeFile(join(chain.directory, "in", "text"), text);
    await use(chain);
  } finally {
    await chain[Symbol.asyncDispose]();
  }
}

const TEXT = Array.from({ length: 100 }, (_, at) => `w${at % 7} w${at % 31} w${at}\n`).join("");

describe("a chain on a cluster", () => {
  test("matches runJob byte for byte, reports each step and leaves no other files", () =>
    withChain(async (chain) => {
      const { counters, previous } = await chain.runAlone();
      const master = await chain.master("m1");
      await Promise.all([chain.worker("w1"), chain.worker("w2")]);
      const report = await master.result;
      expect(await chain.parts("out")).toEqual(await chain.parts("alone"));
      expect(report).toMatchObject({ step: 2, steps: 3, counters });
      expect(report.previous.map((each) => each.counters)).toEqual(
        previous!.map((each) => each.counters),
      );
      expect(master.totals()).toEqual(report);
      expect(JSON.parse(JSON.stringify(report))).toEqual(report);
      expect(await chain.left()).toEqual(["alone", "out"]);
    }));

  test("totals reports the current step", () =>
    withChain(async (chain) => {
      const steps: object[] = [];
      const master: Master = await chain.master("m1", ({ plan }) => ({
        plan: (step) => {
          if (step > 0) steps.push(master.totals());
          return plan(step);
        },
      }));
      await chain.worker("w1");
      await master.result;
      expect(steps).toMatchObject([
        { step: 0, steps: 3, reduces: { completed: 3 }, previous: [] },
        { step: 1, steps: 3, reduces: { completed: 3 }, previous: [{ reduces: { tasks: 3 } }] },
      ]);
    }));

  test("a new master returns the result of a finished chain", () =>
    withChain(async (chain) => {
      const first = await chain.master("m1");
      await chain.worker("w1");
      const report = await first.result;
      await first.stop();
      const again = await chain.master("m2", () => ({ plan: () => Promise.reject(new Error()) }));
      expect(await again.result).toEqual(report);
      expect(await chain.left()).toEqual(["out"]);
    }));

  test("an existing output is an error before the first step", () =>
    withChain(async (chain) => {
      await mkdir(join(chain.directory, "out"));
      await expect(chain.master("m1")).rejects.toMatchObject({ code: "output-exists" });
      expect(await chain.left()).toEqual(["out"]);
    }));

  test("a failed step fails the chain and leaves no files", () =>
    withChain(async (chain) => {
      const master = await chain.master("m1", ({ plan }) => ({
        plan: async (step) => {
          const planned = await plan(step);
          return step < 2 ? planned : { ...planned, splits: [MISSING] };
        },
        tracker: { maxAttempts: 2 },
      }));
      await chain.worker("w1");
      await expect(master.result).rejects.toMatchObject({ code: "task-failed" });
      expect(await chain.left()).toEqual([]);
      await master.stop();
      const again = await chain.master("m2");
      await expect(again.result).rejects.toMatchObject({ code: "task-failed" });
      expect(await chain.left()).toEqual([]);
    }));

  test("a step that cannot be planned fails the chain, also for the next master", () =>
    withChain(async (chain) => {
      const master = await chain.master("m1", ({ plan }) => ({
        plan: (step) => (step === 1 ? Promise.reject(new Error("no plan")) : plan(step)),
      }));
      await chain.worker("w1");
      await expect(master.result).rejects.toMatchObject({
        code: "task-failed",
        message: "no plan",
      });
      await master.stop();
      const again = await chain.master("m2");
      await expect(again.result).rejects.toThrow("no plan");
      expect(await chain.left()).toEqual([]);
    }));

  test("abort between two steps prevents the next one from starting", () =>
    withChain(async (chain) => {
      const master: Master = await chain.master("m1", ({ plan }) => ({
        plan: (step) => {
          if (step === 1) master.abort("not wanted any more");
          return plan(step);
        },
      }));
      await chain.worker("w1");
      await expect(master.result).rejects.toMatchObject({
        code: "aborted",
        message: "not wanted any more",
      });
      expect(master.state.maps.tasks.every(({ nextAttempt }) => nextAttempt === 0)).toBe(true);
      expect(await chain.left()).toEqual([]);
    }));

  test("after a stop between two steps, the next master resumes the chain", () =>
    withChain(async (chain) => {
      await chain.runAlone();
      let stopped: Promise<void> | undefined;
      const first: Master = await chain.master("m1", ({ plan }) => ({
        plan: (step) => {
          if (step === 2) stopped = first.stop();
          return plan(step);
        },
      }));
      await chain.worker("w1");
      await expect(first.result).rejects.toMatchObject({ code: "aborted" });
      await stopped;
      const planned: number[] = [];
      const second = await chain.master("m2", ({ plan }) => ({
        plan: (step) => {
          planned.push(step);
          return plan(step);
        },
      }));
      await second.result;
      expect(planned).toEqual([2]);
      expect(await chain.parts("out")).toEqual(await chain.parts("alone"));
      expect(await chain.left()).toEqual(["alone", "out"]);
    }));

  test("after a disk error between two steps, another master resumes the chain", () =>
    withChain(async (chain) => {
      const failing =
        (output: StepOutputs): StepOutputs =>
        (step, steps) => {
          const begin = (): Promise<void> => Promise.reject(new Error("no such server"));
          return { ...output(step, steps), ...(step === 1 && { begin }) };
        };
      const first = await chain.master("m1", ({ output }) => ({ output: failing(output) }));
      await chain.worker("w1");
      await expect(first.result).rejects.toThrow("no such server");
      await first.stop();
      const second = await chain.master("m2");
      expect(await second.result).toMatchObject({ step: 2 });
    }));

  test("a chain whose output is not a function throws invalid-job", () =>
    withChain(async (chain) => {
      const master = chain.master("m1", ({ output }) => ({ output: output(2, 3) }));
      await expect(master).rejects.toMatchObject({ code: "invalid-job" });
      expect(await chain.left()).toEqual([]);
    }));
});

/** A split that cannot be read. */
const MISSING = { source: 0, split: { file: "/nowhere", start: 0, end: 1 } };

describe("a module with arguments whose chain repeats a step", () => {
  const NUMBERS = "64\n8\n";
  const args = { limit: 10, label: "n=" };
  const paths = ({ directory }: Chain) => ({
    input: join(directory, "in"),
    output: join(directory, "out"),
  });
  const onCluster = (chain: Chain, more = {}) =>
    clusterJob(HALVING, { ...paths(chain), args: { ...args, ...more }, job: "chain", slots: 1 });
  const rounds = ({ previous }) => previous.map(({ counters }) => Object.keys(counters).at(-1));
  const ROUNDS = [undefined, "round 1", "round 2", "round 3"];

  test("stops on threads as soon as the condition holds", () =>
    withChain(async (chain) => {
      const result = await runJob(HALVING, { ...paths(chain), args, workers: 1 });
      expect(rounds(result)).toEqual(ROUNDS);
      expect((await chain.parts("out")).join("")).toBe("n=8\nn=1\n");
    }, NUMBERS));

  test.each([2, 4])("gives the same result on a cluster whose master stops before job %i", (at) =>
    withChain(async (chain) => {
      const job = onCluster(chain);
      const first: Master = await chain.master("m1", () => ({
        ...job,
        plan: (step, finished) => {
          if (step === at) void first.stop();
          return job.plan(step, finished);
        },
      }));
      await chain.worker("w1");
      await expect(first.result).rejects.toMatchObject({ code: "aborted" });
      await first.stop();
      const report = await (await chain.master("m2", () => onCluster(chain))).result;
      expect(rounds(report)).toEqual(ROUNDS);
      expect((await chain.parts("out")).join("")).toBe("n=8\nn=1\n");
      expect(await chain.left()).toEqual(["out"]);
    }, NUMBERS),
  );

  test("fails without output if the condition is still false after maxRounds", () =>
    withChain(async (chain) => {
      const options = { ...paths(chain), args: { ...args, maxRounds: 2 }, workers: 1 };
      await expect(runJob(HALVING, options)).rejects.toThrow("still false after 2 rounds");
      const master = await chain.master("m1", () => onCluster(chain, { maxRounds: 2 }));
      await chain.worker("w1");
      await expect(master.result).rejects.toThrow("still false after 2 rounds");
      expect(await chain.left()).toEqual([]);
    }, NUMBERS));

  test.each([
    [HALVING, { limit: new Date(0) }, "args must be an object of JSON values"],
    [HALVING, { limit: Infinity }, "args must be an object of JSON values"],
    [HALVING, { maxRounds: "3" }, "maxRounds must be an integer"],
    [CHAIN, { limit: 1 }, "takes no arguments"],
  ])("rejects arguments that would be changed or ignored: %#", async (module, given, message) => {
    await expect(runJob(module, { output: "unused", args: given })).rejects.toThrow(message);
  });
});
