/**
 * Lets one node lead all shards of a small cluster. Every node stores and applies every shard, so
 * separate leaders spread little work. One leader sends the entries of all shards in one message,
 * and each node stores them with one disk write.
 */
import type { Clock } from "@quorate/runtime";
import type { Transport } from "@quorate/transport";
import type { ShardNode } from "./node-votes.ts";

const PROTOCOL = "quorate/cluster/lead";
const INTERVAL_MS = 1_000;
/** With more voters, a leader does much more work than a follower, so the leaders stay spread. */
const MAX_VOTERS = 3;

/** The leader of the first shard requests the others from their leaders. Returns a function that stops it. */
export function gatherLeaders(
  shards: ReadonlyMap<string, ShardNode>,
  transport: Transport,
  clock: Clock,
): () => void {
  /** The last term in which each shard's leader was asked. */
  const askedTerms = new Map<string, number>();
  const request = async (name: string, log: ShardNode): Promise<void> => {
    const { role, leader, term, voters } = log.status();
    if (role === "leader" || leader === undefined || voters.length > MAX_VOTERS) return;
    if (askedTerms.get(name) === term) return;
    // A replica that is still loading or applying its log would delay the shard's writes.
    await log.read(() => {}, { timeoutMs: INTERVAL_MS / 2 });
    askedTerms.set(name, term);
    await transport.request(leader, PROTOCOL, Buffer.from(name), { timeoutMs: INTERVAL_MS });
  };
  const step = (): void => {
    timer = clock.setTimer(INTERVAL_MS, step);
    if (shards.values().next().value?.status().role !== "leader") return;
    // After a failure, as with a leader of 0.3.0, the shard works where it is.
    for (const [name, log] of shards) request(name, log).catch(() => {});
  };
  let timer = clock.setTimer(INTERVAL_MS, step);
  const unsubscribe = transport.onRequest(PROTOCOL, async (from, name) => {
    const log = shards.get(new TextDecoder().decode(name));
    // A leader that was chosen by a handover stays.
    if (log && !("leadsByTransfer" in log.status())) await log.transferLeadership(from);
    return new Uint8Array();
  });
  return () => {
    timer.cancel();
    unsubscribe();
  };
}
