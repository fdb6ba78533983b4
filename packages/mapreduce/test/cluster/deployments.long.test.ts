import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  realpathSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { runJob } from "@quorate/mapreduce";
import {
  clusterJob,
  fileJournal,
  type JobJournal,
  startMaster,
  startWorker,
  threadTasks,
} from "@quorate/mapreduce/cluster";
import { createMemoryNetwork } from "@quorate/transport";
import { describe, expect, it, onTestFinished, vi } from "vitest";

/** Each step appends its version to the line. Whoever plans or runs a step also notes its own. */
const JOB = `
  import { appendFileSync } from "node:fs";
  import { defineChain, defineMapJob, textFiles, textLines } from "@quorate/mapreduce";
  import { version } from "./version.mjs";
  export default ({ input, used }) => {
    const stamp = (path) => {
      appendFileSync(used, version);
      return defineMapJob({
        name: "stamp",
        input: textLines(path),
        map: (line, write) => write(line.text() + version),
        output: textFiles(),
      });
    };
    return defineChain("stamps", stamp(input), stamp);
  };`;

/** A directory in which the link `current` points to the release `first`. */
class Site {
  readonly #root = realpathSync(mkdtempSync(join(tmpdir(), "quorate deployments-")));
  readonly module = this.path("current/job.mjs");
  readonly options = {
    output: this.path("out"),
    args: { input: this.path("input"), used: this.path("used") },
  };

  constructor() {
    onTestFinished(() => rmSync(this.#root, { recursive: true }));
    writeFileSync(this.path("input"), "-\n");
    this.release("first", "A");
  }

  path(name: string): string {
    return join(this.#root, name);
  }

  release(name: string, version: string): void {
    mkdirSync(this.path(`${name}/node_modules/@quorate`), { recursive: true });
    symlinkSync(
      join(import.meta.dirname, "../.."),
      this.path(`${name}/node_modules/@quorate/mapreduce`),
    );
    writeFileSync(this.path(`${name}/job.mjs`), JOB);
    this.edit(name, version);
    symlinkSync(name, this.path("next"));
    renameSync(this.path("next"), this.path("current"));
  }

  edit(release: string, version: string): void {
    writeFileSync(this.path(`${release}/version.mjs`), `export const version = "${version}";`);
  }

  remove(name: string): void {
    rmSync(this.path(name), { recursive: true });
  }

  result(): string {
    const parts = readdirSync(this.path("out")).filter((name) => name.startsWith("part-"));
    return parts.map((name) => readFileSync(this.path(`out/${name}`), "utf8")).join("");
  }
}

interface Deployment {
  readonly name: string;
  readonly deploy: (site: Site) => void;
  /** Whether the code that started the run is gone. */
  readonly mayFail?: true;
}

const DEPLOYMENTS: readonly Deployment[] = [
  { name: "a link that moves", deploy: (site) => site.release("second", "B") },
  { name: "an edit in place", deploy: (site) => site.edit("first", "B"), mayFail: true },
  {
    name: "a release that replaces the running one",
    deploy: (site) => (site.release("second", "B"), site.remove("first")),
    mayFail: true,
  },
  {
    name: "the same code in another directory",
    deploy: (site) => (site.release("second", "A"), site.remove("first")),
  },
  {
    name: "the same code, which takes over the packages",
    deploy: (site) => (site.release("second", "A"), site.remove("first/node_modules")),
  },
];

async function expectOneVersion(
  run: Promise<unknown>,
  site: Site,
  { mayFail }: Deployment,
  point: number,
): Promise<void> {
  const error = await run.then(() => undefined, String);
  if (mayFail && error) {
    expect(error).toMatch(/version\.mjs (is not the version|has changed)/);
    // A master can crash after its commit, and the next one then meets the edit.
    if (existsSync(site.path("out"))) expect(site.result(), `at point ${point}`).toBe("-AA\n");
  } else {
    expect(error ?? site.result(), `at point ${point}`).toBe("-AA\n");
    expect(readFileSync(site.path("used"), "utf8"), `at point ${point}`).not.toContain("B");
  }
}

/** Calls `run` for point 0, 1 and so on, until a run ends before it reaches its point. */
async function atEveryPoint(
  run: (isPoint: () => boolean, point: number) => Promise<void>,
): Promise<void> {
  for (let point = 0; ; point++) {
    let passed = 0;
    await run(() => passed++ === point, point);
    if (passed <= point) return expect(point).toBeGreaterThan(1);
  }
}

/**
 * Runs a master and a worker until the job ends. After each record is journaled, `crashes` decides
 * whether both stop there.
 */
async function runCluster(
  site: Site,
  name: string,
  crashes: () => boolean = () => false,
): Promise<void> {
  const network = createMemoryNetwork();
  await using transport = network.transport("master");
  await using ofWorker = network.transport("worker");
  await Promise.all([transport.start(), ofWorker.start()]);
  await using tasks = threadTasks();
  const file = fileJournal(site.path(name));
  let hasCrashed = false;
  const journal: JobJournal = {
    open: () => file.open(),
    close: () => file.close(),
    append: async (record) => {
      if (!hasCrashed) await file.append(record);
      hasCrashed ||= crashes();
      if (hasCrashed) throw new Error("crashed");
    },
  };
  const job = clusterJob(site.module, { ...site.options, job: "day", slots: 1, overwrite: true });
  try {
    await using master = await startMaster(job, { transport, journal, output: job.output });
    await using _ = await startWorker(
      { masters: ["master"], directory: site.path("worker"), slots: 1, heartbeatMs: 50 },
      { transport: ofWorker, runTask: tasks.runTask },
    );
    await master.result;
  } catch (error) {
    if (!hasCrashed) throw error;
  }
}

describe.each(DEPLOYMENTS)("with $name at any point", { timeout: 120_000 }, (deployment) => {
  it.each([true, false])(
    "a local run uses one version, or fails and names the file (reuseThreads: %s)",
    (reuseThreads) =>
      atEveryPoint(async (isPoint, point) => {
        const site = new Site();
        const pass = (): void => void (isPoint() && deployment.deploy(site));
        const options = { ...site.options, workers: 1, reuseThreads };
        const run = runJob(site.module, { ...options, onInput: pass, onProgress: pass });
        await expectOneVersion(run, site, deployment, point);
      }),
  );

  it.each(["continues", "restarts"])("a cluster that %s does the same", (how) =>
    atEveryPoint(async (isPoint, point) => {
      const site = new Site();
      const crashes = (): boolean => {
        if (!isPoint()) return false;
        deployment.deploy(site);
        return how === "restarts";
      };
      const run = async (): Promise<void> => {
        await runCluster(site, "journal", crashes);
        if (how === "restarts") await runCluster(site, "journal", crashes);
      };
      await expectOneVersion(run(), site, deployment, point);
    }),
  );
});

it("the next run of a process uses the release that the link now points to", async () => {
  const site = new Site();
  await runJob(site.module, { ...site.options, workers: 1 });
  site.release("second", "B");
  await runJob(site.module, { ...site.options, workers: 1, overwrite: true });
  expect(site.result()).toBe("-BB\n");
});

it.each([
  ["-\n", "+\n"],
  ["-\n", ""],
  ["", "+\n"],
])(
  "after a crash at any point with the input %j, a rerun of its ID with %j is right or never starts",
  { timeout: 120_000 },
  (first, second) =>
    atEveryPoint(async (isPoint) => {
      const site = new Site();
      writeFileSync(site.path("input"), first);
      await runCluster(site, "first journal", isPoint);
      writeFileSync(site.path("input"), second);
      if (!existsSync(site.path("out"))) {
        await runCluster(site, "second journal");
        return expect(site.result()).toBe(second.replace("\n", "AA\n"));
      }
      const onRecord = vi.fn<() => boolean>(() => false);
      // An orchestrator restarts the rejected master.
      for (let start = 0; start < 2; start++) {
        await expect(runCluster(site, "second journal", onRecord)).rejects.toMatchObject({
          code: "output-exists",
          message: expect.stringContaining("use a new job ID"),
        });
      }
      expect(onRecord).not.toHaveBeenCalled();
      await runCluster(site, "first journal");
      expect(site.result()).toBe(first.replace("\n", "AA\n"));
    }),
);
