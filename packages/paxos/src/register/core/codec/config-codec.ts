import { ByteReader, ByteWriter } from "@quorate/replication/internal";
import { readBallot, writeBallot } from "../../../core/codec/ballot-codec.ts";
import { MAX_NODES } from "../../../core/quorum/node-set.ts";
import { malformed } from "../../../paxos-error.ts";
import { type Member, nodesOf, type RegisterConfig } from "../register-config.ts";

export function writeConfig(writer: ByteWriter, config: RegisterConfig): void {
  const { epoch, members, next, forgotten } = config;
  writer.number(epoch);
  writeMembers(writer, members);
  writeMembers(writer, next ?? []);
  writeBallot(writer, forgotten);
}

/** @throws {PaxosError} `malformed`. */
export function readConfig(reader: ByteReader): RegisterConfig {
  const epoch = reader.number();
  const members = readMembers(reader);
  const next = readMembers(reader);
  if (members.length === 0) throw malformed("a configuration has no members");
  const forgotten = readBallot(reader);
  const config = { epoch, members, next: next.length > 0 ? next : undefined, forgotten };
  const nodes = nodesOf(config);
  if (nodes.length <= MAX_NODES && !nodes.includes("")) return config;
  throw malformed(`a configuration has an unnamed node or more than ${MAX_NODES} nodes`);
}

/** Encodes a configuration as the value of `CONFIG_KEY`. */
export function encodeConfig(config: RegisterConfig): Uint8Array {
  const writer = new ByteWriter();
  writeConfig(writer, config);
  return writer.finish();
}

/** @throws {PaxosError} `malformed`. */
export function decodeConfig(bytes: Uint8Array): RegisterConfig {
  const reader = new ByteReader(bytes, malformed);
  const config = readConfig(reader);
  reader.end();
  return config;
}

function writeMembers(writer: ByteWriter, members: readonly Member[]): void {
  writer.byte(members.length);
  for (const { node, storageId, joined } of members)
    writer.name(node).number(storageId).number(joined);
}

function readMembers(reader: ByteReader): Member[] {
  const count = reader.byte();
  if (count > MAX_NODES)
    throw malformed(`a configuration has ${count} members; the limit is ${MAX_NODES}`);
  const members: Member[] = [];
  for (let left = count; left > 0; left--) {
    members.push({ node: reader.name(), storageId: reader.number(), joined: reader.number() });
  }
  return members;
}
