import { rmSync } from "node:fs";
import { join } from "node:path";
import { noPostgres, startPostgres } from "@quorate/servers";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { bundleBoth, startProcess } from "./two-releases.ts";

/** An hour exceeds the test timeout, so that only a release can hand the saga over. */
const HANDOVERS = [
  { from: "old", to: "new", overdueMs: 2_000 },
  { from: "new", to: "old", overdueMs: 2_000 },
  { from: "new", to: "new", overdueMs: 3_600_000 },
];

describe("processes of the previous release and of the current code", () => {
  let scratch;
  beforeAll(async () => {
    scratch = await bundleBoth("upgrade-sagas.mjs");
  });
  afterAll(() => rmSync(scratch, { recursive: true, force: true }));

  test.for(HANDOVERS)(
    "share a database, in which $to continues the saga that $from has stopped",
    async ({ from, to, overdueMs }, { skip }) => {
      skip(noPostgres !== undefined, noPostgres);
      const server = await startPostgres();
      onTestFinished(() => server.stop());
      const settings = { port: server.port, overdueMs, clientsFrom: import.meta.url };
      const first = await startProcess(join(scratch, `${from}.mjs`), {
        ...settings,
        name: "first",
      });
      const next = await startProcess(join(scratch, `${to}.mjs`), { ...settings, name: "next" });
      await first.call("runAndStop", "o1");
      expect(await next.call("run", "o1")).toEqual({
        kind: "finished",
        results: { reserve: "first", charge: "next" },
      });
      await Promise.all([first.stop(), next.stop()]);
    },
  );
});
