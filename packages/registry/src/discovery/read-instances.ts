import { withPrefix } from "@quorate/kv";
import type { Instance } from "../instance.ts";
import { decodeRecord, parseKey } from "../record.ts";
import type { RegistryStore } from "../registry-store.ts";

/** Keys per read. This many records of 64 KiB fit in the store's limit of 8 MiB per result. */
const PAGE_SIZE = 100;

/** The contents of a key prefix at one revision. */
export interface StoredInstances {
  readonly revision: number;
  readonly instances: readonly Instance[];
  /** Keys that do not hold a valid record. */
  readonly malformedKeys: readonly Uint8Array[];
}

/** Reads all instances under `keyPrefix`, which starts with the registry's `prefix`. */
export async function readInstances(
  store: RegistryStore,
  prefix: string,
  keyPrefix: string,
  signal: AbortSignal | undefined,
): Promise<StoredInstances> {
  const instances: Instance[] = [];
  const malformedKeys: Uint8Array[] = [];
  const { rangeEnd } = withPrefix(keyPrefix);
  const options = { limit: PAGE_SIZE, skipCount: true, ...(signal && { signal }) };
  let revision = 0;
  let start: string | Uint8Array = keyPrefix;
  for (;;) {
    const page = await store.range({ key: start, rangeEnd }, { ...options, revision });
    revision ||= page.revision;
    for (const { key, value } of page.kvs) {
      const name = parseKey(prefix, key);
      const record = name && decodeRecord(name, value);
      if (!record) malformedKeys.push(key);
      else if (!record.leaving) instances.push(record.instance);
    }
    const lastKey: Uint8Array | undefined = page.kvs.at(-1)?.key;
    if (!page.more || !lastKey) return { revision, instances, malformedKeys };
    start = Buffer.concat([lastKey, Buffer.of(0)]); // The smallest key after `lastKey`.
  }
}
