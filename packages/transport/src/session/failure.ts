import { TransportError, type TransportErrorCode } from "../transport-error.ts";

/** The error codes that a peer can report. A code's index is its number on the wire. */
const FAILURE_CODES = ["no-handler", "overloaded", "remote-error", "stream-reset"] as const;

export type FailureCode = (typeof FAILURE_CODES)[number];

/** Longer reasons are truncated. */
const MAX_REASON_BYTES = 1_024;

const encoder = new TextEncoder();
const decoder = new TextDecoder();

export function failureNumber(code: FailureCode): number {
  return FAILURE_CODES.indexOf(code);
}

/** @throws {TransportError} `protocol-violation` if the number is unknown. */
export function failureCode(number: number): TransportErrorCode {
  const code = FAILURE_CODES[number];
  if (code) return code;
  throw new TransportError("protocol-violation", `unknown failure code ${number}`);
}

export function encodeReason(reason: string): Uint8Array {
  return encoder.encode(reason).subarray(0, MAX_REASON_BYTES);
}

export function decodeReason(payload: Uint8Array): string {
  return decoder.decode(payload.subarray(0, MAX_REASON_BYTES));
}
