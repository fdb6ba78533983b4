import { startLocalKv } from "@quorate/kv/local";
import { VirtualClock } from "@quorate/runtime/testing";
import { expect, it } from "vitest";
import { RequestedRestarts } from "../src/app/requested-restarts.ts";
import { RESTART_REQUESTS, STOPPED } from "../src/app/restart-requests.ts";

it.each([
  ["a background process", { state: "down" }, "up", 10],
  ["a service that drains for 20 s", { state: "unregistered", service: "api" }, "healthy", 30],
])("a request explains the absence of %s for a limited time", async (_, away, running, seconds) => {
  const clock = new VirtualClock();
  const local = await startLocalKv({}, { clock });
  const gateway = await local.client();
  const restarts = new RequestedRestarts(await local.client(), () => 20_000, clock);
  const settled = async (promise) => (await Promise.all([promise, clock.advance(1_000)]))[0];
  await settled(restarts.start());
  const explainedSeconds = async (instance) => {
    let count = 0;
    for (let second = 0; second < 40; second++, await clock.advance(1_000)) {
      if (restarts.explains({ id: "p", ...instance })) count++;
    }
    return count;
  };
  expect(await explainedSeconds(away)).toBe(0);
  for (let deployment = 0; deployment < 2; deployment++) {
    await settled(gateway.put(`${RESTART_REQUESTS}p`, ""));
    expect(await explainedSeconds({ ...away, state: running })).toBe(40);
    expect(await explainedSeconds(away)).toBe(seconds);
  }
  await settled(gateway.put(`${RESTART_REQUESTS}p`, ""));
  expect(restarts.explains({ id: "p", ...away })).toBe(true);
  await settled(gateway.put(`${RESTART_REQUESTS}p${STOPPED}`, ""));
  expect(await explainedSeconds(away), "after an early end of its stop").toBe(10);
  await settled(restarts.stop());
  await settled(local.stop());
});
