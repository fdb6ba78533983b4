import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { ROOT } from "@quorate/packaging/workspace";
import { expect, it } from "vitest";

/** The `QUORATE_` strings in the sources that are environment variables. */
const ENVIRONMENT_VARIABLES = [
  "QUORATE_ALLOW_UNLOCKED",
  "QUORATE_DFS",
  "QUORATE_QUEUE_NODES",
  "QUORATE_REPLICATE_CA",
  "QUORATE_REPLICATE_CERT",
  "QUORATE_REPLICATE_CLUSTER_NAME",
  "QUORATE_REPLICATE_KEY",
  "QUORATE_REPLICATE_NODES",
  "QUORATE_S3_ADDRESSING",
  "QUORATE_SUPERVISED",
  "QUORATE_TOKEN",
];

const read = (path) => readFileSync(join(ROOT, path), "utf8");

it("docs/warnings.md lists exactly the codes that the packages emit, in order", () => {
  // A code must be a whole string literal.
  const literals = globSync("packages/*/src/**/*.ts", { cwd: ROOT }).flatMap(
    (path) => read(path).match(/(?<=")QUORATE_\w+(?=")/g) ?? [],
  );
  const emitted = new Set(literals).difference(new Set(ENVIRONMENT_VARIABLES));
  const listed = read("docs/warnings.md").match(/(?<=^\| `)QUORATE_\w+/gm);
  expect(listed).toEqual([...emitted].toSorted());
});
