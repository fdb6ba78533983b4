import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { defineMapJob, type Output, runJob, textLines } from "../../src/index.ts";

const xmlFiles: Output<string> = {
  open({ disk, folder, part }) {
    const file = disk.create(join(folder, `part-${part}.xml`));
    return {
      write: (record) => file.append(Buffer.from(`<r>${record}</r>`)),
      bytes: 0,
      close: () => file.close(),
      abandon: () => file.close(),
    };
  },
};

it("commits the files of a custom output", async () => {
  const directory = mkdtempSync(join(tmpdir(), "custom-output-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  writeFileSync(join(directory, "in.txt"), "a\nb\n");
  const job = defineMapJob({
    name: "to XML",
    input: textLines(join(directory, "in.txt")),
    map: (line, write) => write(line.text()),
    output: xmlFiles,
  });
  await runJob(job, { output: join(directory, "out") });
  expect(readFileSync(join(directory, "out", "part-0.xml"), "utf8")).toBe("<r>a</r><r>b</r>");
});
