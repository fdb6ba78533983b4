import type { ReplicatedLog } from "@quorate/replication";
import { eraOf } from "@quorate/replication/internal";
import type { ByteReader } from "../codec/byte-reader.ts";
import type { ByteWriter } from "../codec/byte-writer.ts";
import type { KvStateMachine } from "../kv-state-machine.ts";

/** Identifies one history of a store. Revisions are comparable only within one history. */
export interface StoreIdentity {
  /** The log's cluster ID, which changes with a wipe or a restore. Empty if it has none yet. */
  readonly clusterId: string;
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
  return { clusterId, era: eraOf(term), revision: log.machine.revision };
}

export function writeIdentity(writer: ByteWriter, store: StoreIdentity): void {
  writer.bytes(store.clusterId);
  writer.varint(store.era);
  writer.varint(store.revision);
}

export function readIdentity(reader: ByteReader): StoreIdentity {
  return { clusterId: reader.utf8(), era: reader.varint(), revision: reader.varint() };
}
