import assert from "node:assert/strict";
import { createLoadBalancer, type PolicyName, SUCCESS } from "@quorate/load-balancer";
import { seededRandom } from "@quorate/runtime";
import { VirtualClock } from "@quorate/runtime/testing";
import { dot, MARGIN, path, picture, text } from "../svg.ts";

const SERVERS = ["A", "B", "C"];
const REQUESTS = 48;
const INTERVAL_MS = 12;
const FAST_MS = 20;
const SLOW_MS = 200;
/** The first request for which B is slow. */
const SLOW_FROM = 12;
const PANEL_HEIGHT = 140;

interface Request {
  readonly server: string;
  readonly latencyMs: number;
}

export async function slowServer(): Promise<string> {
  const roundRobin = await run("round-robin");
  const adaptive = await run("adaptive");
  assert.equal(roundRobin.filter(isSlow).length, (REQUESTS - SLOW_FROM) / 3);
  assert.equal(adaptive.filter(isSlow).length, 1);
  const top = 2 * PANEL_HEIGHT + 16;
  return picture("Two policies meet a slow server", top + 20, [
    ...drawPanel(0, "round-robin", roundRobin),
    ...drawPanel(PANEL_HEIGHT, "adaptive", adaptive),
    dot(20, top, 3, "solid blue"),
    text(30, top, "fast request", "start"),
    dot(140, top, 6, "solid red"),
    text(153, top, "slow request", "start"),
    text(360, top, "time →", "plain"),
  ]);
}

/** Sends requests at a steady rate to servers that each handle one request at a time. */
async function run(policy: PolicyName): Promise<readonly Request[]> {
  const clock = new VirtualClock();
  const endpoints = SERVERS.map((id) => ({ id, host: id, port: 80 }));
  const balancer = createLoadBalancer({ endpoints, policy }, { clock, random: seededRandom(1) });
  const busyUntilMs = new Map<string, number>();
  const requests: Request[] = [];
  for (let index = 0; index < REQUESTS; index++) {
    const pick = balancer.pick();
    const server = pick.endpoint.id;
    const workMs = server === "B" && index >= SLOW_FROM ? SLOW_MS : FAST_MS;
    const doneAtMs = Math.max(clock.now(), busyUntilMs.get(server) ?? 0) + workMs;
    busyUntilMs.set(server, doneAtMs);
    const latencyMs = doneAtMs - clock.now();
    clock.setTimer(latencyMs, () => pick.done(SUCCESS));
    requests.push({ server, latencyMs });
    await clock.advance(INTERVAL_MS);
  }
  await balancer.stop();
  return requests;
}

function isSlow({ latencyMs }: Request): boolean {
  return latencyMs >= SLOW_MS;
}

function drawPanel(top: number, policy: string, requests: readonly Request[]): string[] {
  const xOf = (index: number): number => 44 + index * 7.2;
  const yOf = (server: string): number => top + 68 + 24 * SERVERS.indexOf(server);
  const worstMs = Math.max(...requests.map(({ latencyMs }) => latencyMs));
  const slowAt = xOf(SLOW_FROM - 0.5);
  return [
    text(MARGIN, top + 22, `${policy}: up to ${worstMs} ms per request`, "start bold"),
    path(["M", slowAt, top + 38, "V", yOf("C") + 12], "line dashed red"),
    text(slowAt + 6, top + 46, "B becomes slow", "start red"),
    ...SERVERS.flatMap((server) => [
      text(20, yOf(server), server),
      path(["M", 36, yOf(server), "H", 390], "rule"),
    ]),
    ...requests.map((request, index) =>
      isSlow(request)
        ? dot(xOf(index), yOf(request.server), 6, "solid red")
        : dot(xOf(index), yOf(request.server), 3, "solid blue"),
    ),
  ];
}
