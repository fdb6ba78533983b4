import { ReplicationError } from "@quorate/replication";
import type { ReconfigurableNode } from "@quorate/replication/driver";
import { pick } from "@quorate/runtime";
import type { SwarmContext } from "@quorate/simulation";
import type { WatchedLedger } from "./ledger-oracle.ts";
import type { LedgerNode } from "./ledger-run.ts";

type Log = ReconfigurableNode<WatchedLedger>;

export const TRANSFER_COVERAGE = ["leadership transfers", "failed transfers"] as const;

/**
 * Transfers leadership at random until the faults heal: to any node, and from any node that
 * believes that it leads. Transfers overlap with each other and with membership changes.
 */
export async function transferAtRandom<L extends Log>(
  context: SwarmContext<LedgerNode<L>>,
): Promise<void> {
  const { world, swarm } = context;
  const random = context.random.fork("transfers");
  const longestPauseMs = pick(random, [3_000, 30_000]);
  while (!context.core) {
    for (const { instance } of context.running()) {
      if (instance!.log.status().role !== "leader") continue;
      const to = pick(random, [undefined, ...swarm.names]);
      transfer(context, instance!.log, to).catch((error: unknown) => world.fail(error));
    }
    await world.sleep(random.next() * longestPauseMs);
  }
}

async function transfer<L extends Log>(
  context: SwarmContext<LedgerNode<L>>,
  log: Log,
  to: string | undefined,
): Promise<void> {
  const read = (): Promise<boolean> => succeeds(log.read(() => {}));
  await read(); // With leases, this starts one.
  const { nodeId, voters } = log.status();
  const { clock } = context.world;
  const startMs = clock.now();
  const [isTransferred, isReadAtOnce] = await Promise.all([
    succeeds(log.transferLeadership(to)),
    read().then((isRead) => isRead && clock.now() === startMs),
  ]);
  if (isTransferred && isReadAtOnce && voters.length > 1) {
    throw new Error(`${nodeId} served a read during a transfer, without asking a quorum`);
  }
  context.cover(isTransferred ? "leadership transfers" : "failed transfers");
}

async function succeeds(call: Promise<unknown>): Promise<boolean> {
  try {
    await call;
    return true;
  } catch (error) {
    if (error instanceof ReplicationError) return false;
    throw error;
  }
}
