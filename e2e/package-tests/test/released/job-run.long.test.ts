import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import {
  committedOutputs,
  fileJournal,
  type JobOutput,
  startMaster,
} from "@quorate/mapreduce/cluster";
import { createMemoryNetwork } from "@quorate/transport";
import { expect, it, vi } from "vitest";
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
