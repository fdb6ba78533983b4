import { type KvWatch, utf8 } from "../src/index.ts";
import type { RaftCluster } from "./raft-cluster.ts";

/** Reads batches until there are `count` events, formatted as "key=value@revision". */
export async function takeEvents(
  cluster: RaftCluster,
  watch: KvWatch,
  count: number,
): Promise<string[]> {
  const events: string[] = [];
  while (events.length < count) {
    const { value, done } = await cluster.settled(watch.next());
    if (done) break;
    for (const { kind, kv } of value.events) {
      const what = kind === "put" ? `=${utf8(kv.value)}` : " deleted";
      events.push(`${utf8(kv.key)}${what}@${kv.modRevision}`);
    }
  }
  return events;
}
