import type { ByteReader, ByteWriter } from "@quorate/replication/internal";
import { malformed } from "../../paxos-error.ts";
import { type Ballot, NO_BALLOT } from "../ballot.ts";
import type { Proposal } from "../proposal.ts";

/** Writes the round, the incarnation and the node, in this order. */
export function writeBallot(writer: ByteWriter, { round, incarnation, node }: Ballot): void {
  writer.number(round).number(incarnation).name(node);
}

/**
 * Reads a ballot. `NO_BALLOT` is valid, because it is an acceptor's initial promise.
 *
 * @throws {PaxosError} `malformed`.
 */
export function readBallot(reader: ByteReader): Ballot {
  const ballot = { round: reader.number(), incarnation: reader.number(), node: reader.name() };
  if (ballot.round > 0 && ballot.node !== "") return ballot;
  if (ballot.round === 0 && ballot.node === "" && ballot.incarnation === 0) return NO_BALLOT;
  throw malformed(`${ballot.round}.${ballot.node} is not a ballot`);
}

export function writeProposal(writer: ByteWriter, { ballot, value }: Proposal<Uint8Array>): void {
  writeBallot(writer, ballot);
  writer.bytes(value);
}

/** The value shares memory with the reader's buffer. @throws {PaxosError} `malformed`. */
export function readProposal(reader: ByteReader): Proposal<Uint8Array> {
  const ballot = readBallot(reader);
  if (ballot !== NO_BALLOT) return { ballot, value: reader.bytes() };
  throw malformed("a proposal has no ballot");
}

/** Writes a presence byte, followed by the proposal if there is one. */
export function writeOptionalProposal(
  writer: ByteWriter,
  proposal: Proposal<Uint8Array> | undefined,
): void {
  writer.byte(proposal ? 1 : 0);
  if (proposal) writeProposal(writer, proposal);
}

/** @throws {PaxosError} `malformed`. */
export function readOptionalProposal(reader: ByteReader): Proposal<Uint8Array> | undefined {
  const kind = reader.byte();
  if (kind > 1) throw malformed(`the presence byte of a proposal must be 0 or 1, not ${kind}`);
  return kind === 1 ? readProposal(reader) : undefined;
}
