import type { FrameKind } from "../session/frame.ts";

/**
 * Size of the header before each payload. Its little-endian fields are the payload length (32
 * bits), the frame kind (8), a reserved byte (8), the frame's number (16) and its ID (32).
 */
export const HEADER_BYTES = 12;

export function writeHeader(
  into: DataView,
  at: number,
  payloadBytes: number,
  kind: FrameKind,
  number: number,
  id: number,
): void {
  into.setUint32(at, payloadBytes, true);
  into.setUint16(at + 4, kind, true);
  into.setUint16(at + 6, number, true);
  into.setUint32(at + 8, id, true);
}
