import { readFileSync } from "node:fs";
import { relative } from "node:path";
import { describe, expect, it } from "vitest";
import { examplesIn } from "../src/code-blocks.ts";
import { documents } from "../src/documents.ts";
import { EXAMPLE_TIMEOUT_MS, runExample } from "../src/run-example.ts";
import { ROOT } from "@quorate/packaging/workspace";

const examples = documents().flatMap((path) =>
  examplesIn(readFileSync(path, "utf8")).map((example, index) => {
    return [relative(ROOT, path), index + 1, example];
  }),
);

describe.concurrent("an example in the documents", () => {
  it.each(examples)(
    "%s, example %i, ends by itself and without an error",
    { timeout: 2 * EXAMPLE_TIMEOUT_MS },
    async (_path, _number, example) => {
      const ran = await runExample(example);
      expect(ran.exitCode, ran.report).toBe(0);
    },
  );
});
