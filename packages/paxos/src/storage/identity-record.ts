import { type ByteReader, type ByteWriter, CLUSTER_ID_KEY } from "@quorate/replication/internal";
import type { AdmissionRecord, Identity } from "../core/identity.ts";
import { malformed } from "../paxos-error.ts";

/** The part of a storage that lets a node detect that it has lost its data. */
export interface IdentityStorage {
  /** Durably replaces the identity that `load` returned. Takes effect in call order with `persist`. */
  saveIdentity(identity: Identity): Promise<void>;
}

/** One byte holds `votes` in its lowest bit, and the position in this list above it. */
const STAGES: readonly (AdmissionRecord["stage"] | undefined)[] = [
  undefined,
  "pending",
  "admitted",
  "fixed",
];

/** Write the identity to the same log as the acceptor state, so that neither is lost alone. */
export function writeIdentity(writer: ByteWriter, identity: Identity): void {
  const { node, storageId, incarnation, votes, admission } = identity;
  writer
    .name(node)
    .number(storageId)
    .number(incarnation)
    .byte(Number(votes) | (STAGES.indexOf(admission?.stage) << 1));
  if (!admission) return;
  const ids = new Map(admission.peers);
  if (admission.clusterId !== undefined) ids.set(CLUSTER_ID_KEY, admission.clusterId);
  writer.byte(ids.size);
  for (const [name, id] of ids) writer.name(name).number(id);
}

/** @throws {PaxosError} `malformed`. */
export function readIdentity(reader: ByteReader): Identity {
  const node = reader.name();
  const storageId = reader.number();
  const incarnation = reader.number();
  const flags = reader.byte();
  if (storageId < 1 || incarnation < storageId || flags >> 1 >= STAGES.length) {
    throw malformed(`the stored identity of node ${node} is invalid`);
  }
  const identity = { node, storageId, incarnation, votes: (flags & 1) === 1 };
  const stage = STAGES[flags >> 1];
  if (!stage) return identity;
  const peers = new Map<string, number>();
  for (let left = reader.byte(); left > 0; left--) peers.set(reader.name(), reader.number());
  const clusterId = peers.get(CLUSTER_ID_KEY);
  peers.delete(CLUSTER_ID_KEY);
  return { ...identity, admission: { stage, peers, clusterId } };
}
