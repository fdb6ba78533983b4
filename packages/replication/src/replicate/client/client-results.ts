import { LruMap } from "@quorate/runtime/internal";
import { messageOf } from "@quorate/runtime/options";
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
  readonly results: readonly Uint8Array[];
  readonly bytes: number;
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
    return stored?.sequence === sequence ? stored.results : undefined;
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
    this.#byCaller.set(caller, { sequence, results, bytes });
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
    this.#bytes -= this.#byCaller.get(caller)?.bytes ?? 0;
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
