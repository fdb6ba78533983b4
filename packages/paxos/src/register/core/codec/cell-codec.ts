import type { ByteReader, ByteWriter } from "@quorate/replication/internal";
import { readBallot, writeBallot } from "../../../core/codec/ballot-codec.ts";
import { NO_BALLOT } from "../../../core/ballot.ts";
import type { Proposal } from "../../../core/proposal.ts";
import { malformed } from "../../../paxos-error.ts";
import { type Cell, type Mark, MAX_MARKS } from "../cell.ts";
import { ValueSlab } from "./value-slab.ts";

const SLAB = new ValueSlab();

/** Set in the byte that counts the marks if the cell has a value. */
const HAS_VALUE = 0x80;

function writeCell(writer: ByteWriter, { value, marks, forgotten }: Cell): void {
  writer.byte(marks.length | (value ? HAS_VALUE : 0)).number(forgotten);
  for (const { incarnation, sequence } of marks) writer.number(incarnation).number(sequence);
  if (value) writer.bytes(value);
}

/** Copies the value, which may outlive the buffer. @throws {PaxosError} `malformed`. */
function readCell(reader: ByteReader): Cell {
  const head = reader.byte();
  const forgotten = reader.number();
  const count = head & ~HAS_VALUE;
  if (count > MAX_MARKS) throw malformed(`a cell has ${count} marks; the limit is ${MAX_MARKS}`);
  const marks: Mark[] = [];
  for (let left = count; left > 0; left--) {
    marks.push({ incarnation: reader.number(), sequence: reader.number() });
  }
  return { value: head & HAS_VALUE ? SLAB.copy(reader.bytes()) : undefined, marks, forgotten };
}

export function writeCellProposal(writer: ByteWriter, { ballot, value }: Proposal<Cell>): void {
  writeBallot(writer, ballot);
  writeCell(writer, value);
}

/** @throws {PaxosError} `malformed`. */
export function readCellProposal(reader: ByteReader): Proposal<Cell> {
  const ballot = readBallot(reader);
  if (ballot !== NO_BALLOT) return { ballot, value: readCell(reader) };
  throw malformed("a proposal has no ballot");
}

/** Writes a presence byte, followed by the proposal if there is one. */
export function writeOptionalCellProposal(
  writer: ByteWriter,
  proposal: Proposal<Cell> | undefined,
): void {
  writer.byte(proposal ? 1 : 0);
  if (proposal) writeCellProposal(writer, proposal);
}

/** @throws {PaxosError} `malformed`. */
export function readOptionalCellProposal(reader: ByteReader): Proposal<Cell> | undefined {
  const kind = reader.byte();
  if (kind > 1) throw malformed(`the presence byte of a proposal must be 0 or 1, not ${kind}`);
  return kind === 1 ? readCellProposal(reader) : undefined;
}
