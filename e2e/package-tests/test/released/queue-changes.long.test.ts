import { join } from "node:path";
import { Restore } from "@quorate/cluster/nodes/internal";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { releases, storedData } from "./releases.ts";
import { startSingleNode } from "./single-node.ts";

describe.each(releases("queue-changes"))("restore points written by $release", (recording) => {
  it("restore the jobs from parts that hold only their changes", async () => {
    const directory = await storedData(recording);
    const restore = await Restore.open(directory);
    await using node = await startSingleNode(join(directory, "new"), { bootstrap: true });
    const print = vi.spyOn(process.stdout, "write").mockReturnValue(true);
    onTestFinished(() => print.mockRestore());
    await restore.into(node.cluster.backup);
    expect(await node.queue.lag("mail")).toMatchObject([{ offset: 52, jobs: 50 }]);
    const jobs = node.queue.topic("jobs").jobs({ group: "mail" });
    const found = await Promise.all([0, 10, 20, 50].map((at) => jobs.get(`job-${at}`)));
    expect(found.map((job) => job?.value)).toEqual(["first", undefined, "replaced", "added"]);
  });
});
