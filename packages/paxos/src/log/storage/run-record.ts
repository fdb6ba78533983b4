import { ReplicationError } from "@quorate/replication";
import { ByteReader, ByteWriter } from "@quorate/replication/internal";
import type { Ballot } from "../../core/ballot.ts";
import { readBallot, writeBallot } from "../../core/codec/ballot-codec.ts";
import { malformed } from "../../paxos-error.ts";

/**
 * The header of a run: entries that were accepted in one ballot, in consecutive slots from `first`.
 */
export interface RunHead {
  readonly ballot: Ballot;
  readonly first: number;
  /** The highest slot that this node knew to be decided. */
  readonly decided: number;
}

/** First byte of a run header. No entry starts with it. */
export const RUN_BYTE = 17;
/** The buffer grows for a node with a long name. */
const USUAL_HEAD_BYTES = 128;

/** The entries follow as separate records. */
export function encodeRunHead({ ballot, first, decided }: RunHead): Uint8Array {
  const writer = ByteWriter.pooled(USUAL_HEAD_BYTES).byte(RUN_BYTE).number(first).number(decided);
  writeBallot(writer, ballot);
  return writer.finish();
}

/** @throws {ReplicationError} `damaged`. */
export function decodeRunHead(bytes: Uint8Array): RunHead {
  try {
    const reader = new ByteReader(bytes, malformed);
    reader.byte();
    const head = { first: reader.number(), decided: reader.number(), ballot: readBallot(reader) };
    reader.end();
    return head;
  } catch (cause) {
    throw new ReplicationError("damaged", "the header of a run of entries is corrupt", { cause });
  }
}
