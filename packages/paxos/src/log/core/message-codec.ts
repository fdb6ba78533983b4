import {
  ByteReader,
  ByteWriter,
  Entries,
  type Entry,
  entryOf,
  payloadOf,
} from "@quorate/replication/internal";
import { readBallot, writeBallot } from "../../core/codec/ballot-codec.ts";
import { malformed, PaxosError } from "../../paxos-error.ts";
import { decodeMembership, encodeMembership, type StorageIdentity } from "./configuration.ts";
import type { DecidedConfiguration } from "./configurations.ts";
import type { Accept, Message, Promised } from "./message.ts";
import type { AcceptedSlot } from "./slot-log.ts";

/*
 * Wire format: one byte for the type, then the ballot and the storage identity if the message has
 * them, then its other fields. The transport's handshake carries the version.
 */

const TYPES = [
  "canvass",
  "canvass-reply",
  "prepare",
  "promise",
  "trimmed",
  "nack",
  "accept",
  "accepted",
  "missing",
  "heartbeat",
  "heartbeat-reply",
  "configurations",
  "chosen",
  "take-over",
] as const satisfies readonly Message["type"][];

/**
 * Initial buffer size for the fields of a message. Enough unless the ballot's node name is long.
 */
const HEADER_BYTES = 128;

export function encodeMessage(message: Message, headroomBytes: number = 0): Uint8Array {
  const writer = ByteWriter.pooled(headroomBytes + initialCapacity(message));
  writer.skip(headroomBytes).byte(TYPES.indexOf(message.type));
  if ("ballot" in message) writeBallot(writer, message.ballot);
  if ("storageIdentity" in message)
    writer.number(message.storageIdentity.storageId).byte(message.storageIdentity.votes ? 1 : 0);
  switch (message.type) {
    case "canvass":
      writer.number(message.round).number(message.decided);
      break;
    case "canvass-reply":
      writer.number(message.round).byte(message.granted ? 1 : 0);
      writeBallot(writer, message.promised);
      break;
    case "prepare":
      writer.number(message.from);
      break;
    case "promise":
      writer.number(message.from).number(message.next).number(message.accepted.length);
      for (const accepted of message.accepted) writer.bytes(encodeSlot(accepted));
      break;
    case "trimmed":
      writer.number(message.base);
      break;
    case "take-over":
      writer.byte(message.isSuccessor ? 1 : 0);
      break;
    case "nack":
      writeBallot(writer, message.promised);
      break;
    case "accept":
      writer.number(message.first).number(message.decided).number(message.entries.length);
      message.entries.writeTo(writer);
      break;
    case "accepted":
      writer.number(message.match);
      break;
    case "missing":
      writer.number(message.first).number(message.match);
      break;
    case "heartbeat":
    case "heartbeat-reply":
      writer.number(message.decided).number(message.readRound);
      break;
    case "configurations":
      writer.number(message.upTo).number(message.configurations.length);
      for (const each of message.configurations) {
        writer.bytes(new ByteWriter().number(each.index).bytes(encodeMembership(each)).finish());
      }
      break;
    case "chosen":
      writer.number(message.decided.length);
      for (const accepted of message.decided) writer.bytes(encodeSlot(accepted));
      break;
  }
  return writer.finish();
}

/**
 * Decodes the output of `encodeMessage`. Returns undefined for any other input, including an
 * invalid configuration. Entries share memory with `bytes`.
 */
export function decodeMessage(bytes: Uint8Array): Message | undefined {
  const reader = new ByteReader(bytes, malformed);
  try {
    const type = TYPES[reader.byte()];
    const message = type && decodeBody(type, reader);
    reader.end();
    return message;
  } catch (error) {
    if (error instanceof PaxosError) return undefined;
    throw error;
  }
}

function decodeBody(type: (typeof TYPES)[number], reader: ByteReader): Message {
  switch (type) {
    case "canvass":
      return { type, round: reader.number(), decided: reader.number() };
    case "canvass-reply": {
      const storageIdentity = readIdentity(reader);
      const round = reader.number();
      return {
        type,
        storageIdentity,
        round,
        granted: reader.byte() === 1,
        promised: readBallot(reader),
      };
    }
    case "prepare":
      return { type, ballot: readBallot(reader), from: reader.number() };
    case "promise":
      return decodePromise(reader);
    case "trimmed":
      return { type, ballot: readBallot(reader), base: reader.number() };
    case "take-over":
      return { type, ballot: readBallot(reader), isSuccessor: reader.byte() === 1 };
    case "nack":
      return { type, ballot: readBallot(reader), promised: readBallot(reader) };
    case "accept":
      return decodeAccept(reader);
    case "accepted":
      return {
        type,
        ballot: readBallot(reader),
        storageIdentity: readIdentity(reader),
        match: reader.number(),
      };
    case "missing": {
      const ballot = readBallot(reader);
      const storageIdentity = readIdentity(reader);
      return { type, ballot, storageIdentity, first: reader.number(), match: reader.number() };
    }
    case "heartbeat": {
      const ballot = readBallot(reader);
      return { type, ballot, decided: reader.number(), readRound: reader.number() };
    }
    case "heartbeat-reply": {
      const ballot = readBallot(reader);
      const storageIdentity = readIdentity(reader);
      return {
        type,
        ballot,
        storageIdentity,
        decided: reader.number(),
        readRound: reader.number(),
      };
    }
    case "configurations":
      return { type, upTo: reader.number(), configurations: readConfigurations(reader) };
    case "chosen":
      return { type, decided: readSlots(reader) };
  }
}

function readIdentity(reader: ByteReader): StorageIdentity {
  return { storageId: reader.number(), votes: reader.byte() === 1 };
}

/** Accepts are large and frequent, so their buffer is allocated once instead of growing. */
function initialCapacity(message: Message): number {
  return HEADER_BYTES + (message.type === "accept" ? message.entries.runBytes : 0);
}

function encodeSlot({ slot, ballot, entry }: AcceptedSlot): Uint8Array {
  const writer = new ByteWriter().number(slot);
  writeBallot(writer, ballot);
  return writer.bytes(entry.record).finish();
}

function decodeAccept(reader: ByteReader): Accept {
  const ballot = readBallot(reader);
  const first = reader.number();
  const decided = reader.number();
  const count = reader.number();
  const entries = Entries.parse(reader.rest(), decodeMembership, malformed);
  if (entries.length !== count) throw malformed(`expected ${count} entries, not ${entries.length}`);
  return { type: "accept", ballot, first, entries, decided };
}

function decodePromise(reader: ByteReader): Promised {
  const ballot = readBallot(reader);
  const storageIdentity = readIdentity(reader);
  const from = reader.number();
  const next = reader.number();
  return { type: "promise", ballot, storageIdentity, from, next, accepted: readSlots(reader) };
}

function readConfigurations(reader: ByteReader): readonly DecidedConfiguration[] {
  const configurations: DecidedConfiguration[] = [];
  for (let left = reader.number(); left > 0; left--) {
    const one = new ByteReader(reader.bytes(), malformed);
    const index = one.number();
    const previous = configurations.at(-1)?.index ?? 0;
    if (index <= previous) throw malformed(`configuration ${index} follows ${previous}`);
    configurations.push({ index, ...decodeMembership(one.bytes()) });
  }
  return configurations;
}

function readSlots(reader: ByteReader): readonly AcceptedSlot[] {
  const slots: AcceptedSlot[] = [];
  for (let left = reader.number(); left > 0; left--) {
    const one = new ByteReader(reader.bytes(), malformed);
    slots.push({ slot: one.number(), ballot: readBallot(one), entry: readEntry(one) });
  }
  return slots;
}

function readEntry(reader: ByteReader): Entry {
  const entry = entryOf(reader.bytes());
  if (!entry) throw malformed("a record is not a log entry");
  // Once accepted and decided, an invalid configuration would stop the node at every start.
  if (entry.kind === "configuration") decodeMembership(payloadOf(entry));
  return entry;
}
