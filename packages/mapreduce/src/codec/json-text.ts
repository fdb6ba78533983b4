import { findJsonLoss } from "@quorate/runtime/internal";
import { messageOf } from "@quorate/runtime/options/internal";
import { MapReduceError } from "../mapreduce-error.ts";

/**
 * Same as `JSON.stringify`, but throws instead of losing data.
 *
 * @param code The code of the error.
 */
export function jsonText(value: unknown, code: "bad-record" | "output-failed"): string | undefined {
  // `String` gives the same text, and caches it for a number that is written repeatedly.
  if (Number.isFinite(value)) return String(value);
  let text: string | undefined;
  let loss: string | undefined;
  try {
    text = JSON.stringify(value);
    loss = findJsonLoss(value);
  } catch (cause) {
    throw new MapReduceError(code, `cannot write a value as JSON: ${messageOf(cause)}`, { cause });
  }
  if (loss === undefined) return text;
  throw new MapReduceError(code, `JSON cannot represent ${loss}; convert it first`);
}
