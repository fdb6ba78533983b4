import { expect, it } from "vitest";
import { startCluster } from "../src/index.ts";

it.each([
  [{ shard: 3 }, "shard"],
  [{ dataDirectory: "unused" }, "dataDirectory"],
  [{ rateLimit: { requests: 1, windowMs: 1_000, burst: 5 } }, "rateLimit.burst"],
])("startCluster rejects %j, and lists the valid options", async (options, name) => {
  await expect(startCluster({ directory: "unused", ...options })).rejects.toMatchObject({
    code: "invalid-option",
    message: expect.stringContaining(`unknown option "${name}"; valid options: `),
  });
});
