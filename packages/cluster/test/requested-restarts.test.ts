import { startLocalKv } from "@quorate/kv/local";
import { VirtualClock } from "@quorate/runtime/testing";
import { expect, it } from "vitest";
import { RequestedRestarts } from "../src/app/requested-restarts.ts";
import { restartInTurn } from "../src/app/rolling-restart.ts";

it("an instance counts as restarting for as long as a restart waits for it", async () => {
  const clock = new VirtualClock();
  const local = await startLocalKv({}, { clock });
  const restarts = new RequestedRestarts(await local.client(), clock);
  const settled = async (promise) => (await Promise.all([promise, clock.advance(1_000)]))[0];
  await settled(restarts.start());
  expect(restarts.explains("p")).toBe(false);

  const target = { name: "w", ids: ["p"], stateOf: () => ({ isReady: false, restarts: 0 }) };
  const options = { waitMs: 60_000, signal: new AbortController().signal };
  const outcome = restartInTurn(await local.client(), target, options, clock).catch(String);
  await clock.advance(59_000);
  expect([restarts.explains("p"), restarts.explains("q")]).toEqual([true, false]);
  await clock.advance(2_000);
  expect(await outcome).toContain("p did not come back");
  expect(restarts.explains("p")).toBe(false);
  await settled(restarts.stop());
  await settled(local.stop());
});
