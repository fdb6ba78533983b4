import { MemoryFileSystem } from "@quorate/runtime/testing";
import { expect, it } from "vitest";
import { startKeeper } from "../src/index.ts";

const typo = { typo: true };
const options = { directory: "/data", port: 0 };
const dependencies = { fileSystem: new MemoryFileSystem() };

it.each<[string, () => unknown]>([
  ["startKeeper", () => startKeeper({ ...options, ...typo }, dependencies)],
  ["its dependencies", () => startKeeper(options, { ...dependencies, ...typo })],
  ["log", () => startKeeper({ ...options, log: typo }, dependencies)],
])("%s rejects an unknown option, and lists the valid ones", async (_name, call) => {
  await expect(async () => call()).rejects.toMatchObject({
    code: "invalid-option",
    message: expect.stringMatching(/unknown option "[\w.]*typo"; valid options: \w/),
  });
});
