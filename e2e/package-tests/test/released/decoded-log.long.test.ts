import { appendFile } from "node:fs/promises";
import { join } from "node:path";
import { createPipeline, fileCheckpoints, runPipeline } from "@quorate/stream";
import { filesSource, textLines } from "@quorate/stream/files";
import { webSink } from "@quorate/stream/streams";
import { describe, expect, it } from "vitest";
import { releases, storedData } from "./releases.ts";

describe.each(releases("decoded-log"))("a UTF-16 log that $release has read", (recording) => {
  it("resumes with the first new line", async () => {
    const directory = await storedData(recording);
    const folder = join(directory, "input");
    await appendFile(join(folder, "app.log"), "上海 7\r\n", "utf16le");

    const lines: string[] = [];
    const sink = webSink(new WritableStream<string>({ write: (line) => void lines.push(line) }));
    const pipeline = createPipeline();
    pipeline
      .from(filesSource({ directory: folder, format: textLines() }))
      .named("log")
      .to(sink, "lines");
    const checkpoints = fileCheckpoints({ directory: join(directory, "checkpoints") });
    await runPipeline(pipeline, { checkpoints }).done;
    expect(lines).toEqual(["上海 7"]);
  });
});
