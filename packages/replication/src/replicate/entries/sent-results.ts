/** The results of actions and queries, in the form in which the log and replies carry them. */
import { markNotApplied } from "@quorate/runtime/errors/internal";
import { ReplicationError } from "../../replication-error.ts";
import { encodeValue } from "../state/state-codec.ts";
import { ValueCopier } from "../state/value-copier.ts";
import {
  detailError,
  type ErrorOrigin,
  isError,
  reviveError,
  type SentError,
  summarizeError,
} from "./sent-error.ts";

/** Half of the transport's limit for a message. */
export const MAX_RESULT_BYTES: number = 8 * 1024 * 1024;

/** How an action or a query ended. */
export type SentResult =
  | { readonly kind: "returned" | "thrown"; readonly value: unknown }
  | ({ readonly kind: "error" } & SentError);

export interface SentResults {
  /** Each encoded `SentResult`, in one buffer because a buffer for each takes many times its size. */
  readonly joined: Uint8Array;
  /** The offset in `joined` at which each result ends. */
  readonly ends: readonly number[];
}

export function splitResults({ joined, ends }: SentResults): Uint8Array[] {
  return ends.map((end, at) => joined.subarray(at === 0 ? 0 : ends[at - 1], end));
}

/** Encodes the results of one batch. */
export class ResultEncoder {
  /** Whether `encode` has thrown. */
  hasRejected = false;
  bytes = 0;

  /** Call it before the action is committed. @throws {ReplicationError} `not-storable`, `too-large`. */
  readonly encode = (value: unknown): Uint8Array => {
    try {
      return this.#count(encodeResult(false, value));
    } catch (error) {
      this.hasRejected = true;
      throw error;
    }
  };

  /** @param results Each returned value must be what `encode` made of it, or absent. */
  finish(results: readonly { threw: boolean; value: unknown }[]): SentResults {
    const encoded = results.map(({ threw, value }) => {
      if (threw) return this.#encodeThrown(value);
      return (value as Uint8Array | undefined) ?? encodeResult(false, undefined);
    });
    // The details of errors get only the space that the results leave.
    for (const [at, { threw, value }] of results.entries()) {
      const otherBytes = this.bytes - encoded[at]!.length;
      const detailed = threw && encodeDetailed(value, MAX_RESULT_BYTES - otherBytes);
      if (!detailed) continue;
      encoded[at] = detailed;
      this.bytes = otherBytes + detailed.length;
    }
    let end = 0;
    return { joined: Buffer.concat(encoded), ends: encoded.map(({ length }) => (end += length)) };
  }

  #encodeThrown(thrown: unknown): Uint8Array {
    try {
      return this.#count(encodeResult(true, thrown));
    } catch (error) {
      return encodeResult(true, error);
    }
  }

  #count(result: Uint8Array): Uint8Array {
    const bytes = this.bytes + result.length;
    if (bytes > MAX_RESULT_BYTES) {
      const subject = this.bytes > 0 ? "the results of its batch take" : "its result takes";
      const message = `the action was not applied, because ${subject} ${bytes} bytes, and the limit is ${MAX_RESULT_BYTES}`;
      throw new ReplicationError("too-large", message);
    }
    this.bytes = bytes;
    return result;
  }
}

/** A returned value must be a copy, as from `runQuery`. @throws {ReplicationError} `not-storable`. */
export function encodeResult(threw: boolean, value: unknown): Uint8Array {
  if (threw && isError(value)) return encode({ kind: "error", ...summarizeError(value) });
  try {
    if (!threw) return encode({ kind: "returned", value });
  } catch {
    // The copier's error names the part that cannot be stored.
  }
  const copy = new ValueCopier().copy(value, threw ? "the thrown value" : "the result");
  return encode({ kind: threw ? "thrown" : "returned", value: copy });
}

/** Encodes an error with its stack and fields. Returns undefined if it is none, or is too large. */
export function encodeDetailed(thrown: unknown, maxBytes: number): Uint8Array | undefined {
  if (!isError(thrown)) return undefined;
  const encoded = encode({ kind: "error", ...detailError(thrown) });
  return encoded.length <= maxBytes ? encoded : undefined;
}

/** Returns the value, or throws as the function did. */
export function unwrap(result: SentResult, origin: ErrorOrigin): unknown {
  if (result.kind === "returned") return result.value;
  if (result.kind !== "error") throw result.value;
  const error = reviveError(result, origin);
  // An action that throws is rolled back. The code of a `ReplicationError` states its own effect.
  throw error instanceof ReplicationError ? error : markNotApplied(error);
}

function encode(result: SentResult): Uint8Array {
  return encodeValue(result);
}
