import { messageOf } from "@quorate/runtime/options/internal";
import { RecordsError } from "../records-error.ts";

export function invalid(message: string): RecordsError {
  return new RecordsError("invalid-input", message);
}

export function unreadable(part: string, cause: unknown): RecordsError {
  if (cause instanceof RecordsError) return cause;
  const message = `cannot read ${part} of the Parquet file: ${messageOf(cause)}`;
  return new RecordsError("invalid-input", message, { cause });
}
