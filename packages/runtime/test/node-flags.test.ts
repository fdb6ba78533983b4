import { expect, onTestFinished, test, vi } from "vitest";
import { hasNodeFlag } from "../src/threads/node-flags.ts";

test.each([
  ["--preserve-symlinks", true],
  ["--no-warnings  --preserve_symlinks", true],
  ['"--preserve-symlinks"', true],
  ["--input-type=module", true],
  ['--title="a \\" b" --input-type module', true],
  ["--preserve-symlinks-main", false],
  ["--title=--preserve-symlinks", false],
  ['--title "with --input-type module"', false],
])("only the names of the flags in NODE_OPTIONS=%s count", (options, expected) => {
  vi.stubEnv("NODE_OPTIONS", options);
  onTestFinished(() => void vi.unstubAllEnvs());
  expect(hasNodeFlag("--preserve-symlinks", "--input-type")).toBe(expected);
});
