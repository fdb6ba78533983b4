// Writes stored/ in the current directory: a checkpoint at the end of a UTF-16 log. The log is long
// enough for its position to have a decoding anchor.
import { mkdir, writeFile } from "node:fs/promises";
import { createPipeline, fileCheckpoints, MemorySink, runPipeline } from "@quorate/stream";
import { filesSource, textLines } from "@quorate/stream/files";

await mkdir("stored/input", { recursive: true });
await writeFile("stored/input/app.log", `\ufeff${"北京 100\r\n".repeat(20_000)}`, "utf16le");
const pipeline = createPipeline();
const lines = pipeline.from(filesSource({ folder: "stored/input", format: textLines() }));
lines.named("log").to(new MemorySink(), "lines");
await runPipeline(pipeline, { checkpoints: fileCheckpoints({ dir: "stored/checkpoints" }) }).done;
