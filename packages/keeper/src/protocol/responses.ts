import { CONTAINER, type Stat } from "../core/tree.ts";
import type { ChangeResult, WriteResult } from "../core/writes.ts";
import { OPCODE, STATUS, type Status } from "./codes.ts";
import type { Writer } from "./jute.ts";

const ERROR_PART = -1;

export function writeStat(output: Writer, { node, children }: Stat): void {
  output.long(node.czxid).long(node.mzxid).long(node.ctimeMs).long(node.mtimeMs);
  // `cversion` counts creations and deletions, and every child that is missing has been deleted.
  output
    .int(node.version)
    .int(2 * node.createdChildren - children)
    .int(node.aversion);
  output.long(node.owner === CONTAINER ? 0 : node.owner);
  output
    .int(node.data?.length ?? 0)
    .int(children)
    .long(node.pzxid);
}

/** Writes the body of a successful write's response. */
export function writeResult(output: Writer, result: Exclude<WriteResult, Status>): void {
  if (!Array.isArray(result)) return writeChange(output, result);
  for (const part of result) {
    if (typeof part === "number") writePartError(output, part);
    else writeChange(writePartHeader(output, part.type), part);
  }
  writePartsEnd(output);
}

function writeChange(output: Writer, { type, path, stat }: ChangeResult): void {
  if (path !== undefined) output.text(path);
  if (stat && type !== OPCODE.create) writeStat(output, stat);
}

export function writePartHeader(output: Writer, type: number): Writer {
  return output.int(type).boolean(false).int(STATUS.ok);
}

export function writePartError(output: Writer, status: Status): void {
  output.int(ERROR_PART).boolean(false).int(status).int(status);
}

export function writePartsEnd(output: Writer): void {
  output.int(ERROR_PART).boolean(true).int(-1);
}
