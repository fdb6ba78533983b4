import type { SwarmContext } from "@quorate/simulation";
import type { LedgerNode, WatchedLedger } from "@quorate/test-kit/ledger";
import type { PaxosLogNode } from "../src/log/index.ts";

/** The program that runs on each simulated node. */
export type PaxosLedger = LedgerNode<PaxosLogNode<WatchedLedger>>;

const POLL_INTERVAL_MS = 1_000;

/** Models an operator who adds voters again after they have lost their data. */
export async function takeBackTheWiped(context: SwarmContext<PaxosLedger>): Promise<never> {
  for (;;) {
    await context.world.sleep(POLL_INTERVAL_MS);
    const leader = context
      .running()
      .find(({ instance }) => instance!.log.status().role === "leader")?.instance;
    const { followers = {}, voters = [] } = leader?.log.status() ?? {};
    const wiped = Object.entries(followers).find(
      ([id, { active, isVoter }]) => active && !isVoter && voters.includes(id),
    );
    if (!leader || !wiped) continue;
    const outcome = await answered(context, leader.log.reconfigure({ add: wiped[0] }));
    if (outcome?.kind === "committed") context.cover("wiped nodes taken back");
  }
}

/** Resolves to undefined after six seconds, because a crashed node never responds. */
export function answered<R>(
  context: SwarmContext<PaxosLedger>,
  response: Promise<R>,
): Promise<R | undefined> {
  return Promise.race([response, context.world.sleep(6_000).then(() => undefined)]);
}
