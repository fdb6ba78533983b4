import { expect, it } from "vitest";
import { STATUS } from "../src/protocol/codes.ts";
import { COMMIT_MS, overload, TIMEOUT_MS } from "./overloaded-keeper.ts";

it("keeps the connections and sessions of writers that wait for longer than their timeout", async () => {
  const { keeper, errors, writers, writes, taken, commit, recover } = await overload(12, 8);
  expect(taken, "the node reads no more than it can hold").toBeLessThan(12 * 8);
  for (let waitedMs = 0; waitedMs < 2 * TIMEOUT_MS; waitedMs += COMMIT_MS) await commit();
  expect(errors).toEqual([]);
  expect(keeper.metrics()).toMatchObject({ connections: 13, sessions: 13 });
  // Their pings would be stuck behind their unread writes.
  for (const writer of writers) expect(writer.heartbeats).toBeGreaterThan(0);
  recover();
  for (const write of await writes) expect(write).toMatchObject({ value: { status: STATUS.ok } });
});
