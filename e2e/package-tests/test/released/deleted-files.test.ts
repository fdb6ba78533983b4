import { utimesSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { createPipeline, fileCheckpoints, MemorySink, runPipeline } from "@quorate/stream";
import { filesSource, textLines } from "@quorate/stream/files";
import { expect, it } from "vitest";
import { releases, storedData } from "./releases.ts";

it.each(releases("deleted-files"))(
  "a checkpoint of $release has forgotten deleted files, but not a missing directory",
  async (recording) => {
    const stored = await storedData(recording);
    const directory = join(stored, "in");
    utimesSync(join(directory, "day/e"), 1, 1);
    for (const name of "abcd") writeFileSync(join(directory, name), `${name}\n`);
    const pipeline = createPipeline();
    const sink = new MemorySink<string>();
    pipeline
      .from(filesSource({ directory, format: textLines(), recursive: true }))
      .named("in")
      .to(sink, "out");
    const checkpoints = fileCheckpoints({ directory: join(stored, "checkpoints") });
    await runPipeline(pipeline, { checkpoints }).done;
    expect(sink.committed).toEqual(["a", "b", "c", "d"]);
  },
);
