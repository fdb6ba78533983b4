import { rmSync } from "node:fs";
import { join } from "node:path";
import { noPostgres, startPostgres } from "@quorate/servers";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { bundleBoth, startProcess } from "./two-releases.ts";

/** An hour exceeds the test timeout, so that only a release can hand the saga over. */
const HANDOVERS = [
  { from: "old", to: "new", overdueMs: 2_000 },
  { from: "new", to: "new", overdueMs: 3_600_000 },
];
const FINISHED = { kind: "finished", results: { reserve: "first", charge: "next" } };

describe("processes of the previous release and of the current code", () => {
  let scratch;
  beforeAll(async () => {
    scratch = await bundleBoth("upgrade-sagas.mjs");
  });
  afterAll(() => rmSync(scratch, { recursive: true, force: true }));

  /** Starts a database, and returns a function that starts a process on it. */
  async function startShop(overdueMs: number) {
    const server = await startPostgres();
    onTestFinished(() => server.stop());
    const settings = { port: server.port, overdueMs, clientsFrom: import.meta.url };
    return (release: string, name: string) =>
      startProcess(join(scratch, `${release}.mjs`), { ...settings, name });
  }

  test.for(HANDOVERS)(
    "share a database, in which $to continues the saga that $from has stopped, with its keys",
    async ({ from, to, overdueMs }, { skip }) => {
      skip(noPostgres !== undefined, noPostgres);
      const start = await startShop(overdueMs);
      const first = await start(from, "first");
      const next = await start(to, "next");
      await first.call("runAndStop", "o1");
      expect(await next.call("run", "o1")).toEqual(FINISHED);
      expect(await next.call("lastKey")).toBe(await first.call("lastKey"));
      await Promise.all([first.stop(), next.stop()]);
    },
  );

  test("leave a saga with new keys to the current code, and share its outcome", async ({
    skip,
  }) => {
    skip(noPostgres !== undefined, noPostgres);
    const start = await startShop(2_000);
    const first = await start("new", "first");
    const old = await start("old", "old");
    await first.call("runAndStop", "o1");
    expect(await old.call("run", "o1")).toEqual({
      code: "saga-stuck",
      message: expect.stringContaining("needs a release after 0.2.0"),
    });
    const next = await start("new", "next");
    expect(await next.call("run", "o1")).toEqual(FINISHED);
    expect(await old.call("run", "o1")).toEqual(FINISHED);
    expect(await old.call("lastKey")).toBeUndefined();
    await Promise.all([first.stop(), old.stop(), next.stop()]);
  });
});
