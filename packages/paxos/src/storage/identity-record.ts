import type { ByteReader, ByteWriter } from "@quorate/replication/driver";
import type { Identity } from "../core/identity.ts";
import { malformed } from "../paxos-error.ts";

/** Write the identity to the same log as the acceptor state, so that neither is lost alone. */
export function writeIdentity(writer: ByteWriter, identity: Identity): void {
  const { node, birth, incarnation, votes } = identity;
  writer
    .name(node)
    .number(birth)
    .number(incarnation)
    .byte(votes ? 1 : 0);
}

/** @throws {PaxosError} `malformed`. */
export function readIdentity(reader: ByteReader): Identity {
  const node = reader.name();
  const birth = reader.number();
  const incarnation = reader.number();
  const votes = reader.byte();
  if (birth >= 1 && incarnation >= birth && votes <= 1) {
    return { node, birth, incarnation, votes: votes === 1 };
  }
  throw malformed(`the stored identity of node ${node} is invalid`);
}
