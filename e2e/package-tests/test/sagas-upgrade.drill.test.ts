import { rmSync } from "node:fs";
import { join } from "node:path";
import { noPostgres, startPostgres } from "@quorate/servers";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { bundleBoth, startProcess } from "./two-releases.ts";

/** An hour exceeds the test timeout, so that only a release can hand the saga over. */
const OVERDUE_MS = 3_600_000;
const HANDOVERS = [
  { from: "old", to: "new" },
  { from: "new", to: "old" },
  { from: "new", to: "new" },
];
const FINISHED = { kind: "finished", results: { reserve: "first", charge: "next" } };

describe("processes of the previous release and of the current code", () => {
  let scratch;
  beforeAll(async () => {
    scratch = await bundleBoth("upgrade-sagas.mjs");
  });
  afterAll(() => rmSync(scratch, { recursive: true, force: true }));

  /** Starts a database, and returns a function that starts a process on it. */
  async function startShop() {
    const server = await startPostgres();
    onTestFinished(() => server.stop());
    const settings = { port: server.port, overdueMs: OVERDUE_MS, clientsFrom: import.meta.url };
    return (release: string, name: string) =>
      startProcess(join(scratch, `${release}.mjs`), { ...settings, name });
  }

  test.for(HANDOVERS)(
    "share a database, in which $to continues the saga that $from has stopped, with its keys, and both see its outcome",
    async ({ from, to }, { skip }) => {
      skip(noPostgres !== undefined, noPostgres);
      const start = await startShop();
      const first = await start(from, "first");
      const next = await start(to, "next");
      await first.call("runAndStop", "o1");
      expect(await next.call("run", "o1")).toEqual(FINISHED);
      expect(await next.call("lastKey")).toBe(await first.call("lastKey"));
      const later = await start(from, "later");
      expect(await later.call("run", "o1")).toEqual(FINISHED);
      expect(await later.call("lastKey")).toBeUndefined();
      await Promise.all([first.stop(), next.stop(), later.stop()]);
    },
  );
});
