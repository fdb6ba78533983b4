import { ByteReader, ByteWriter } from "@quorate/replication/internal";
import type { AcceptorState } from "../core/acceptor-state.ts";
import {
  readBallot,
  readOptionalProposal,
  writeBallot,
  writeOptionalProposal,
} from "../core/codec/ballot-codec.ts";
import type { Identity } from "../core/identity.ts";
import { malformed } from "../paxos-error.ts";
import { readIdentity, writeIdentity } from "./identity-record.ts";
import type { QuorumFingerprint } from "./quorum-fingerprint.ts";

/** Version 1 has no quorums. */
const VERSION = 2;

/** The complete durable state of a Synod node. */
export interface SynodRecord {
  readonly identity: Identity;
  readonly state: AcceptorState<Uint8Array>;
  /** The quorums that the node has started with, if the storage has recorded them. */
  readonly quorums?: QuorumFingerprint | undefined;
}

export function encodeSynodRecord({ identity, state, quorums }: SynodRecord): Uint8Array {
  const writer = new ByteWriter().byte(VERSION);
  writeIdentity(writer, identity);
  writeBallot(writer, state.promised);
  writeOptionalProposal(writer, state.accepted);
  writer.byte(quorums?.nodes.length ?? 0);
  if (quorums) for (const name of [...quorums.nodes, quorums.digest]) writer.name(name);
  return writer.finish();
}

/** @throws {PaxosError} `malformed`. */
export function decodeSynodRecord(bytes: Uint8Array): SynodRecord {
  const reader = new ByteReader(bytes, malformed);
  const version = reader.byte();
  if (version < 1 || version > VERSION) {
    throw malformed(`unsupported record version ${version}; expected at most ${VERSION}`);
  }
  const identity = readIdentity(reader);
  const state = { promised: readBallot(reader), accepted: readOptionalProposal(reader) };
  const nodes = Array.from({ length: version > 1 ? reader.byte() : 0 }, () => reader.name());
  const quorums = nodes.length > 0 ? { nodes, digest: reader.name() } : undefined;
  reader.end();
  return { identity, state, quorums };
}
