import { LruMap } from "@quorate/runtime/internal";
import { messageOf } from "@quorate/runtime/options/internal";
import { ReplicationError } from "../../replication-error.ts";
import type { CallResult } from "../run-action.ts";
import { encodeDetailed, encodeResult } from "./protocol.ts";

/** Half of the transport's limit for a message. */
export const MAX_RESULT_BYTES: number = 8 * 1024 * 1024;
/** Beyond either limit, the results of the least recently active client are dropped. */
const MAX_STORED_CLIENTS = 10_000;
const MAX_STORED_BYTES = 64 * 1024 * 1024;

interface Stored {
  readonly sequence: number;
  /** All results in one buffer, because a buffer for each takes many times their size. */
  readonly joined: Uint8Array;
  /** The offset in `joined` at which each result ends. */
  readonly ends: readonly number[];
}

/**
 * The results of each client's last batch. Every node that serves clients stores them, so that a
 * client whose node fails gets them from another.
 */
export class ClientResults {
  readonly #byCaller = new LruMap<string, Stored>();
  #bytes = 0;

  get(caller: string, sequence: number): readonly Uint8Array[] | undefined {
    const stored = this.#byCaller.get(caller);
    if (stored?.sequence !== sequence) return undefined;
    const { joined, ends } = stored;
    return ends.map((end, at) => joined.subarray(at === 0 ? 0 : ends[at - 1], end));
  }

  set(caller: string, sequence: number, given: readonly CallResult[]): void {
    this.#remove(caller);
    let bytes = 0;
    const results = given.map((result) => {
      const encoded = encodeOrExplain(result, MAX_RESULT_BYTES - bytes);
      bytes += encoded.length;
      return encoded;
    });
    // The details of errors get only the space that the results leave.
    for (const [at, { threw, value }] of given.entries()) {
      const otherBytes = bytes - results[at]!.length;
      const detailed = threw && encodeDetailed(value, MAX_RESULT_BYTES - otherBytes);
      if (!detailed) continue;
      results[at] = detailed;
      bytes = otherBytes + detailed.length;
    }
    const joined = Buffer.alloc(bytes); // A pooled buffer would keep its whole pool alive.
    let end = 0;
    const ends = results.map((result) => {
      joined.set(result, end);
      return (end += result.length);
    });
    this.#byCaller.set(caller, { sequence, joined, ends });
    this.#bytes += bytes;
    while (this.#byCaller.size > MAX_STORED_CLIENTS || this.#bytes > MAX_STORED_BYTES) {
      this.#remove(this.#byCaller.oldest!.key);
    }
  }

  clear(): void {
    this.#byCaller.clear();
    this.#bytes = 0;
  }

  #remove(caller: string): void {
    this.#bytes -= this.#byCaller.get(caller)?.joined.length ?? 0;
    this.#byCaller.delete(caller);
  }
}

function encodeOrExplain({ threw, value }: CallResult, maxBytes: number): Uint8Array {
  let problem = `the results of its batch exceed ${MAX_RESULT_BYTES} bytes`;
  try {
    const encoded = encodeResult(threw, value);
    if (encoded.length <= maxBytes) return encoded;
  } catch (error) {
    problem = messageOf(error);
  }
  const message = `the action has run, but its result cannot be sent: ${problem}`;
  return encodeResult(true, new ReplicationError("outcome-unknown", message));
}
