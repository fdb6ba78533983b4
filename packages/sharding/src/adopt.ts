import { type KeyValue, put, range, remove, scan, utf8, value, version } from "@quorate/kv";
import type { Clock } from "@quorate/runtime";
import { type Groups, groupOf, saidBy } from "./groups.ts";
import { gapsIn, keysBetween } from "./ownership.ts";
import { ShardedKv } from "./sharded-kv.ts";
import { ShardingError } from "./sharding-error.ts";

/** Keys that are brought at once. */
const TOGETHER = 256;

/**
 * Brings the keys that a group's store has outside of all ranges that it says something of to those who serve them.
 * Resolves with how many.
 */
export async function adopt(groups: Groups, group: string, clock: Clock): Promise<number> {
  const store = groupOf(groups, group);
  const db = new ShardedKv({ groups }, { clock });
  const bring = async ({ key, value: held }: KeyValue): Promise<void> => {
    const written = await db.transaction({
      compares: [version(key, "=", 0)],
      success: [put(key, held)],
      failure: [range(key)],
    });
    if (written.kind !== "committed") throw notNow(group, written.reason);
    const [found] = written.result.results;
    // It may be there since an earlier call that was broken off.
    const there = found?.kind === "range" ? found.kvs[0]?.value : held;
    if (!there || Buffer.compare(there, held) !== 0) {
      const message = `${JSON.stringify(utf8(key))} is there already, with another value than ${group} has`;
      throw new ShardingError("invalid-option", message);
    }
    const compares = [value(key, "=", held)];
    const removed = await store.transaction({ compares, success: [remove(key)], failure: [] });
    if (removed.kind !== "committed") throw notNow(group, removed.reason);
  };
  let adopted = 0;
  for (const { start, end } of gapsIn({ start: "", end: "" }, await saidBy(store))) {
    let some: KeyValue[] = [];
    const bringSome = async (): Promise<void> => {
      await Promise.all(some.map(bring));
      adopted += some.length;
      some = [];
    };
    for await (const each of scan(store, keysBetween(start, end))) {
      if (some.push(each) === TOGETHER) await bringSome();
    }
    await bringSome();
  }
  return adopted;
}

function notNow(group: string, reason: string): ShardingError {
  const message = `not all keys of ${group} were brought (${reason}): call it again`;
  return new ShardingError("unavailable", message);
}
