import { expect, it } from "vitest";
import { Backoff, systemFileSystem } from "../src/index.ts";
import { renderMetrics } from "../src/metrics/index.ts";
import { MemoryFileSystem } from "../src/testing/index.ts";

const typo = { typo: true };

it.each<[string, () => unknown]>([
  ["Backoff", () => new Backoff({ minBackoffMs: 1, maxBackoffMs: 2, ...typo })],
  ["systemFileSystem.open", () => systemFileSystem.open("missing", typo)],
  ["MemoryFileSystem.open", () => new MemoryFileSystem().open("/missing", typo)],
  ["renderMetrics", () => renderMetrics({}, typo)],
])("%s rejects an unknown option, and lists the valid ones", async (_name, call) => {
  await expect(async () => call()).rejects.toMatchObject({
    code: "invalid-option",
    message: expect.stringMatching(/unknown option "[\w.]*typo"; valid options: \w/),
  });
});
