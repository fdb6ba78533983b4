/** The results of a batch in the form in which the log carries them to its caller. */
import { ReplicationError } from "../../replication-error.ts";
import { encodeDetailed, encodeResult } from "../protocol/client-protocol.ts";
import type { CallResult } from "../actions/run-call.ts";

/** Half of the transport's limit for a message. */
export const MAX_RESULT_BYTES: number = 8 * 1024 * 1024;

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

  /** @param results Each returned value must be what `encode` made of it. */
  finish(results: readonly CallResult[]): SentResults {
    const encoded = results.map(({ hasRun, threw, value }) => {
      if (threw) return this.#encodeThrown(value);
      return hasRun ? (value as Uint8Array) : encodeResult(false, undefined);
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
