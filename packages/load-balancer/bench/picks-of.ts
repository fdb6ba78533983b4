import { seededRandom } from "@quorate/runtime";
import { BalancerCore } from "../src/core/balancer-core.ts";
import type { PolicyName } from "../src/core/policy-options.ts";

const [size, ...policies] = process.argv.slice(2) as [string, ...PolicyName[]];

const ENDPOINTS = 100;
const IS_QUICK = size === "quick";
const PICKS = IS_QUICK ? 1_000 : 1_000_000;
const PASSES = IS_QUICK ? 1 : 40;
const PICKS_A_PASS = IS_QUICK ? 1_000 : 50_000;
const IN_FLIGHT = 64;

/**
 * Measures picks and completions through the whole core, with requests always in flight. Reports
 * the CPU time of the fastest pass, because the machine may be busy.
 */
function millionPicksPerSecond(kind: PolicyName): number {
  const core = new BalancerCore(
    { policy: { kind }, outlierDetection: false },
    seededRandom(1),
    () => undefined,
    0,
  );
  const endpoints = Array.from({ length: ENDPOINTS }, (_, at) => ({
    id: `endpoint-${at}`,
    host: "10.0.0.1",
    port: at,
    weight: 1 + (at % 3),
  }));
  core.update(endpoints, 0);
  const contexts = Array.from({ length: 1_024 }, (_, at) =>
    core.policy.keyedChooser ? { hashKey: `session:${at}` } : undefined,
  );
  const open = new Int32Array(IN_FLIGHT).fill(-1);
  const run = (from: number, to: number): void => {
    for (let pick = from; pick < to; pick++) {
      const nowMs = pick / 100;
      const at = pick % IN_FLIGHT;
      const ended = open[at] as number;
      if (ended >= 0) core.finish(ended, nowMs, 5 + (pick % 7), "success", false, nowMs);
      open[at] = core.pick(nowMs, contexts[pick % 1_024]);
      respondToProbes(core, nowMs);
    }
  };
  run(0, PICKS);
  let fastest = 0;
  for (let pass = 0; pass < PASSES; pass++) {
    const from = PICKS + pass * PICKS_A_PASS;
    const before = process.cpuUsage();
    run(from, from + PICKS_A_PASS);
    const { user, system } = process.cpuUsage(before);
    fastest = Math.max(fastest, PICKS_A_PASS / (user + system));
  }
  return fastest;
}

function respondToProbes({ policy }: BalancerCore, nowMs: number): void {
  if (policy.nextProbe === undefined) return;
  for (let slot = policy.nextProbe(nowMs); slot >= 0; slot = policy.nextProbe(nowMs)) {
    policy.probed?.(slot, nowMs, slot % 5, 5 + (slot % 3));
  }
}

console.log(JSON.stringify(policies.map(millionPicksPerSecond)));
