import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { firstOrders } from "@quorate/food-ordering/load/internal";
import { BuiltCommand } from "@quorate/test-kit/built-command";
import {
  COMMAND,
  hideOutageWarnings,
  type TemporaryDirectory,
  temporaryDirectory,
} from "./child.ts";

const TIMEOUT_MS = 600_000;

describe("the acceptance run of a cluster", { timeout: TIMEOUT_MS }, () => {
  const quorate = new BuiltCommand(COMMAND);
  let directory: TemporaryDirectory;

  beforeAll(async () => {
    hideOutageWarnings();
    directory = await temporaryDirectory();
  });

  afterAll(async () => {
    await quorate.killAll();
    await directory.remove();
  });

  it("loses and duplicates nothing, and replicas agree, when two leaders, a service and the streamer are killed", async () => {
    const file = join(directory.path, "orders.jsonl");
    const lines = firstOrders("lines", 300).map((order) => JSON.stringify(order));
    await writeFile(file, lines.join("\n"));
    const { stdout, stderr, process } = await quorate.run(
      "up",
      "--once",
      "--json",
      "--input",
      file,
    );
    expect(stderr).toBe("");
    const result = JSON.parse(stdout) as Record<string, unknown>;
    expect(result).toMatchObject({
      orders: 300,
      lost: 0,
      duplicated: 0,
      rejectedPresent: 0,
      errors: 0,
    });
    expect(result).toMatchObject({ replicasAgree: true, examples: [] });
    expect(result["failoverMs"]).toEqual([expect.any(Number), expect.any(Number)]);
    expect(result).toMatchObject({ serviceKills: 1, idempotent: 225, idempotentErrors: 0 });
    expect(result["serviceFailoverMs"]).toHaveLength(1);
    expect(result["live"]).toMatchObject({ killed: 1, restarts: 1, late: 0, isSame: true });
    expect(result["merchants"]).toMatchObject({ isSame: true });
    expect(result["merchants"]).not.toMatchObject({ moves: 0 });
    expect(result["drainedNode"]).toMatchObject({ node: expect.stringMatching(/^n[123]$/) });
    const { acknowledged, rejected, unknown } = result as Record<string, number>;
    expect(acknowledged! + rejected! + unknown!).toBe(300);
    expect(process.exitCode).toBe(0);
  });

  it.each(["--consensus=paxos", "--queue"])(
    "loses nothing with %s either, though two leaders and a service are killed",
    async (flag) => {
      const run = ["--orders", "300", flag];
      const { stdout, process } = await quorate.run("up", "--once", "--json", ...run);
      expect(process.exitCode).toBe(0);
      const live = { killed: 1, isSame: true };
      const good = {
        live,
        orders: 300,
        lost: 0,
        duplicated: 0,
        idempotentErrors: 0,
        replicasAgree: true,
      };
      expect(JSON.parse(stdout)).toMatchObject(good);
    },
  );
});
