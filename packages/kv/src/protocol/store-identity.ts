import type { ReplicatedLog } from "@quorate/replication";
import { eraOf } from "@quorate/replication/internal";
import type { ByteReader } from "../codec/byte-reader.ts";
import type { ByteWriter } from "../codec/byte-writer.ts";
import type { KvStateMachine } from "../kv-state-machine.ts";

/** Identifies one history of a store. Revisions are comparable only within one history. */
export interface StoreIdentity {
  /** The log's cluster ID, which changes with a wipe or a restore. Empty if it has none yet. */
  readonly clusterId: string;
  /** The ID of the backup that the store was restored from, if any. */
  readonly restoredId?: string | undefined;
  /** The log's era, which changes when the cluster is recovered from a lost majority. */
  readonly era: number;
  /** The node's revision when it reported this identity. Not part of the identity itself. */
  readonly revision: number;
}

/**
 * Returns the identity of the store on `log`, or undefined if the log has stopped. The result is
 * reliable only after a commit or a linearizable read.
 */
export function identityOf(log: ReplicatedLog<KvStateMachine>): StoreIdentity | undefined {
  const { role, term, clusterId = "" } = log.status();
  if (role === "stopped") return undefined;
  const { restoredId, revision } = log.machine;
  return { clusterId, restoredId, era: eraOf(term), revision };
}

/** Returns the store ID: that of the restored backup, or else the cluster ID without its era. */
export function storeIdOf(identity: StoreIdentity | undefined): string | undefined {
  return identity?.restoredId ?? (identity?.clusterId.split("-")[0] || undefined);
}

/** Returns `ExtendedKvClient.history`. */
export function historyOf({ clusterId, era }: StoreIdentity): string {
  return `${clusterId}/${era}`;
}

export function writeIdentity(writer: ByteWriter, store: StoreIdentity): void {
  // The clients of 0.3.0 accept no further field, and treat this one as opaque.
  writer.bytes(store.restoredId ? `${store.clusterId}\n${store.restoredId}` : store.clusterId);
  writer.varint(store.era);
  writer.varint(store.revision);
}

export function readIdentity(reader: ByteReader): StoreIdentity {
  const [clusterId = "", restoredId] = reader.utf8().split("\n");
  return { clusterId, restoredId, era: reader.varint(), revision: reader.varint() };
}
