import { MemoryFileSystem } from "@quorate/runtime/testing";
import { expect, it } from "vitest";
import { recoverZab, replicate, replicateInMemory } from "../src/index.ts";

const typo = { typo: true };
const definition = { state: {}, actions: {} };
const dependencies = { fileSystem: new MemoryFileSystem() };

it.each<[string, () => unknown]>([
  ["replicate", () => replicate({ ...definition, directory: "/data", ...typo }, dependencies)],
  ["replicateInMemory", () => replicateInMemory({ ...definition, ...typo })],
  ["recoverZab", () => recoverZab({ directory: "/data", nodeId: "a", ...typo }, dependencies)],
])("%s rejects an unknown option, and lists the valid ones", async (_name, call) => {
  await expect(async () => call()).rejects.toMatchObject({
    code: "invalid-option",
    message: expect.stringMatching(/unknown option "[\w.]*typo"; valid options: \w/),
  });
});
