import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { json } from "node:stream/consumers";
import { VirtualClock } from "@quorate/runtime/testing";
import { expect, it } from "vitest";
import { EventLog } from "../src/gateway/event-log.ts";
import { HealthWatch } from "../src/gateway/health-watch.ts";
import type { ClusterHealth } from "../src/gateway/health-rules.ts";

it("reports an alert and its resolution to the event log and the webhook", async () => {
  const posted: unknown[] = [];
  let arePosted = (): void => {};
  const bothPosted = new Promise<void>((resolve) => (arePosted = resolve));
  const receiver = createServer((request, response) => {
    void json(request).then((body) => {
      posted.push(body);
      response.end();
      if (posted.length === 2) arePosted();
    });
  }).listen(0, "127.0.0.1");
  await once(receiver, "listening");
  const clock = new VirtualClock();
  const events = new EventLog(clock);
  let health: ClusterHealth = { groups: [{ name: "shard-1" }] };
  const look = async (): Promise<ClusterHealth> => health;
  const webhook = `http://127.0.0.1:${(receiver.address() as AddressInfo).port}/`;
  const watch = new HealthWatch({ look, events, webhook }, clock);

  watch.start();
  await clock.advance(10_000);
  expect(watch.firing).toMatchObject([{ rule: "no-leader", subject: "shard-1" }]);
  health = { groups: [{ name: "shard-1", leader: "n1" }] };
  await clock.advance(10_000);
  expect(watch.firing).toEqual([]);
  const trouble = "shard-1 has no leader and cannot accept writes";
  expect(events.after().map(({ level, text }) => [level, text])).toEqual([
    ["error", `alert: ${trouble}`],
    ["info", `resolved: ${trouble}`],
  ]);
  await bothPosted;
  expect(posted).toMatchObject([
    { status: "firing", text: trouble },
    { status: "resolved", text: `resolved: ${trouble}` },
  ]);
  await watch.stop();
  receiver.closeAllConnections();
  receiver.close();
});
