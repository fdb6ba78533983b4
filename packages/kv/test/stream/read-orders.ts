import type { Batch } from "@quorate/stream";
import type { KvClient } from "../../src/index.ts";
import { kvSource } from "../../src/stream/index.ts";

export const PREFIX = "orders/";

/** Decodes a record as its key without the prefix. */
export const decode = ({ key }: { readonly key: Uint8Array }): string =>
  Buffer.from(key).toString().slice(PREFIX.length);

/** Reads batches from `position` until there are at least `count` records. */
export async function readOrders(
  client: KvClient,
  position: number | undefined,
  count: number,
  signal: AbortSignal,
): Promise<{ records: string[]; batches: Batch<string>[] }> {
  const positions = new Map(position === undefined ? [] : [["shard", position]]);
  const source = kvSource({ stores: { shard: client }, prefix: PREFIX, decode });
  const context = { id: "orders", subtask: 0, subtasks: 1, positions, signal };
  const records: string[] = [];
  const batches: Batch<string>[] = [];
  for await (const batch of (await source.open(context)) as AsyncIterable<Batch<string>>) {
    batches.push(batch);
    records.push(...batch.records);
    if (records.length >= count) break;
  }
  return { records, batches };
}
