import { pause } from "@quorate/runtime";
import type { NodeEnvironment, SwarmContext } from "@quorate/simulation";
import { healthLine } from "../src/gateway/commands/health-line.ts";
import type { RemoteCluster } from "../src/nodes/machines/remote-cluster.ts";

const POLL_MS = 1_000;
/** Covers the gateway's view of a node, which can be one poll and one timeout old, twice. */
const TOLERANCE_MS = 8_000;
const PROBE_TIMEOUT_MS = 1_000;
/** After a longer time between two polls, the gateway was paused, and has missed what happened. */
const MAX_GAP_MS = 5_000;

/**
 * Polls a gateway's `status` until the fault period ends, and fails the run if it is wrong about
 * the majority for `TOLERANCE_MS`.
 *
 * @param isMajorityOff whether the machines of at least half of the voters are not running
 */
export async function checkHealth(
  context: SwarmContext<unknown>,
  cluster: RemoteCluster,
  { clock }: NodeEnvironment,
  isMajorityOff: () => boolean,
): Promise<void> {
  let rightAtMs = clock.now();
  for (let lastMs = rightAtMs; !context.core; await pause(clock, POLL_MS)) {
    const line = healthLine(await cluster.status(), []);
    const saysLost = line.includes("no majority");
    if (saysLost && isMajorityOff()) context.cover("reported losses of a majority");
    // It writes only to refute a diagnosis, so that stores can still become idle.
    const isWrong = saysLost ? await commitsEverywhere(cluster) : isMajorityOff();
    if (!isWrong || clock.now() - lastMs > MAX_GAP_MS) rightAtMs = clock.now();
    lastMs = clock.now();
    if (lastMs - rightAtMs < TOLERANCE_MS) continue;
    throw new Error(`${saysLost ? "writes commit" : "a majority is off"}, but: ${line}`);
  }
}

/** Fails unless a cluster that has settled is soon reported as healthy, without any further write. */
export async function requireHealthy(
  { world }: SwarmContext<unknown>,
  cluster: RemoteCluster,
): Promise<void> {
  for (let waitedMs = 0; ; waitedMs += POLL_MS) {
    const line = healthLine(await cluster.status(), []);
    if (line.includes("Healthy: ")) return;
    if (waitedMs >= TOLERANCE_MS) throw new Error(`the cluster has settled, but: ${line}`);
    await world.sleep(POLL_MS);
  }
}

async function commitsEverywhere({ stores, coordination }: RemoteCluster): Promise<boolean> {
  const writes = [...stores.values(), coordination].map((store) =>
    store.put("probe", "", { timeoutMs: PROBE_TIMEOUT_MS }),
  );
  return (await Promise.all(writes)).every(({ kind }) => kind === "committed");
}
