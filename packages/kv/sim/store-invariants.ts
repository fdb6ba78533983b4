import { toByteString } from "../src/byte-string.ts";
import type { KvStateMachine } from "../src/index.ts";
import { sizeOf } from "../src/store/store.ts";

/** Checks that the keys, their history, the leases and the counters agree. Changes nothing. */
export function checkStoreInvariants(machine: KvStateMachine): void {
  const { reads, revision, compactRevision } = machine;
  if (compactRevision > revision) violated(`revision ${revision} is below the compacted one`);
  const leaseOf = new Map<string, number>();
  for (const { id } of machine.leases()) {
    for (const key of machine.lease(id)!.keys.map(toByteString)) {
      if (leaseOf.has(key)) violated(`${key} is attached to two leases`);
      leaseOf.set(key, id);
    }
  }
  const entries = reads.range("\0", "\0");
  if (entries.length !== reads.size) violated(`${entries.length} keys count as ${reads.size}`);
  let previous = "";
  let bytes = 0;
  for (const entry of entries) {
    const { key, version, createRevision, modRevision, lease } = entry;
    if (key <= previous) violated(`${key} is listed after ${previous}`);
    const isNew = createRevision === modRevision;
    if (version < 1 || createRevision > modRevision || (version === 1 && !isNew)) {
      violated(`${key} has version ${version} from revisions ${createRevision} to ${modRevision}`);
    }
    if (modRevision > revision) violated(`${key} was written after the current revision`);
    const attached = leaseOf.get(key) ?? 0;
    if (attached !== lease) violated(`${key} has lease ${lease}, but is attached to ${attached}`);
    leaseOf.delete(key);
    previous = key;
    bytes += sizeOf(entry);
  }
  for (const [key, id] of leaseOf) violated(`lease ${id} holds the deleted key ${key}`);
  if (machine.bytes < bytes) violated(`${bytes} bytes of keys count as ${machine.bytes}`);
  const latest = new Map(reads.changes(revision, Infinity).map((each) => [each.key, each]));
  for (const { key, version } of latest.values()) {
    if ((reads.get(key)?.version ?? 0) !== version) violated(`${key} differs from its last change`);
  }
}

function violated(message: string): never {
  throw new Error(`invariant violated: ${message}`);
}
