import { WalError } from "@quorate/wal";
import { PaxosError } from "../paxos-error.ts";

/**
 * Converts a corrupt log or record into a `PaxosError` with code `damaged`. Returns other errors
 * unchanged.
 */
export function translateError(error: unknown): unknown {
  const isCorruption =
    (error instanceof WalError && error.code === "damaged") ||
    (error instanceof PaxosError && error.code === "malformed");
  return isCorruption ? new PaxosError("damaged", error.message, { cause: error }) : error;
}
