import { appendFile, mkdir, mkdtemp, readdir, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { sinkCases, sourceCases } from "@quorate/test-kit/connector-cases";
import { onTestFinished } from "vitest";
import { filesSink, filesSource, textLines } from "../../../src/files.ts";
import * as stream from "../../../src/index.ts";

async function temporaryDirectory(): Promise<string> {
  const directory = await mkdtemp(join(tmpdir(), "quorate-lost-data-"));
  onTestFinished(() => rm(directory, { recursive: true, force: true }));
  return directory;
}

sourceCases("filesSource", stream, {
  refusal: /events\.log/,
  async create() {
    const directory = await temporaryDirectory();
    const file = join(directory, "events.log");
    return {
      source: () => filesSource({ directory, format: textLines() }),
      append: (lines) => appendFile(file, `${lines.join("\n")}\n`),
      replace: () => rm(directory, { recursive: true }).then(() => mkdir(directory)),
      empty: () => writeFile(file, ""),
      async backUp() {
        const content = await readFile(file);
        return () => writeFile(file, content);
      },
    };
  },
});

const CONSUMED = "consumers may move or delete committed files, so a missing file proves no loss";

sinkCases("filesSink", stream, {
  refusal: /no checkpoint covers .* move the uncovered files/,
  exempt: { replaced: CONSUMED, emptied: CONSUMED, restored: CONSUMED },
  async create() {
    const directory = await temporaryDirectory();
    return {
      sink: () => filesSink({ directory, encode: String }),
      async output() {
        const names = (await readdir(directory)).filter((name) => !name.startsWith("."));
        const texts = await Promise.all(names.map((one) => readFile(join(directory, one), "utf8")));
        return texts.flatMap((text) => text.trimEnd().split("\n"));
      },
      startOver: () => rm(directory, { recursive: true }),
    };
  },
});
