import { mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileJournal, startMaster, startWorker } from "@quorate/mapreduce/cluster";
import type { JobOutput } from "@quorate/mapreduce/cluster";
import { committedOutputs } from "@quorate/mapreduce/cluster/internal";
import { createMemoryNetwork } from "@quorate/transport";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { releases, storedData } from "./releases.ts";

const JOB = { job: "nightly", plan: () => Promise.reject(new Error("the job is already planned")) };

it.each(releases("job-run"))(
  "a MapReduce run that $release started keeps its ID and its committed task",
  async (recording) => {
    const stored = await storedData(recording);
    await using transport = createMemoryNetwork().transport("master");
    await transport.start();
    const output = committedOutputs({ job: JOB.job, output: join(stored, "out") })(0, 1);
    const begin = vi.fn<JobOutput["begin"]>((newRunId) => output.begin(newRunId));
    const start = (name: string): ReturnType<typeof startMaster> => {
      const journal = fileJournal(join(stored, name));
      return startMaster(JOB, { transport, journal, output: { ...output, begin } });
    };

    // A replaced master, which read the journal before the task ran.
    await (await start("planned")).stop();
    expect(begin).toHaveBeenCalledWith("5b0c1c0e-7d55-4f0b-9a53-0f6f1f3c2a11");

    await using master = await start("journal");
    expect((await master.result).maps.completed).toBe(1);
    expect(readFileSync(join(stored, "out/part-00000"), "utf8")).toBe("committed\n");
    expect(readdirSync(stored).toSorted()).toEqual(["journal", "out", "planned"]);
  },
);

it.each(releases("stopped-worker"))(
  "a worker that was stopped under $release does not count as lost",
  async (recording) => {
    const stored = await storedData(recording);
    const network = createMemoryNetwork();
    await using transport = network.transport("master");
    await using workerTransport = network.transport("next");
    await Promise.all([transport.start(), workerTransport.start()]);
    const output = committedOutputs({ job: JOB.job, output: join(stored, "out") })(0, 1);
    await using master = await startMaster(
      { ...JOB, tracker: { maxLostWorkers: 1 } },
      { transport, journal: fileJournal(join(stored, "journal")), output },
    );
    const runTask = async ({ work }) => {
      const directory = join(stored, `.out.nightly.new/_temporary/${work.task}-${work.attempt}`);
      mkdirSync(directory, { recursive: true });
      writeFileSync(join(directory, "part-00000"), "second attempt\n");
      const counts = {
        recordsIn: 1,
        recordsOut: 1,
        bytesIn: 1,
        bytesOut: 1,
        spills: 0,
        skipped: 0,
      };
      return { report: { counters: {}, ...counts } };
    };
    await using _ = await startWorker(
      { masters: ["master"], directory: join(stored, "worker") },
      { transport: workerTransport, runTask },
    );
    expect((await master.result).maps.completed).toBe(1);
    expect(readFileSync(join(stored, "out/part-00000"), "utf8")).toBe("second attempt\n");
  },
);

describe.each([
  ["absent-columns", 'no record has the column "prize"'],
  ["returned-value", "map returned a value"],
  ["open-lines", "the last line of input.txt was half written"],
])("a run with a mistake (%s)", (name, message) => {
  it.each(releases(name))(
    "that $release journaled is not committed after a restart",
    async (recording) => {
      const stored = await storedData(recording);
      // The journal names its input relative to this directory.
      const before = process.cwd();
      process.chdir(stored);
      onTestFinished(() => process.chdir(before));
      await using transport = createMemoryNetwork().transport("master");
      await transport.start();
      const output = committedOutputs({ job: JOB.job, output: join(stored, "out") });
      const journal = fileJournal(join(stored, "journal"));
      await using master = await startMaster(JOB, { transport, journal, output });
      await expect(master.result).rejects.toThrow(message);
    },
  );
});
