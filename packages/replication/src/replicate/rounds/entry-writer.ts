import type { Clock } from "@quorate/runtime";
import type { Outcome } from "../../outcome.ts";
import type { ReplicatedLog } from "../../replicated-log.ts";
import { encodeEntry, type Entry, SMALL_ENTRY_BYTES } from "../entries/entry.ts";
import type { Readiness } from "../readiness/readiness.ts";
import type { Replica } from "../replica/replica.ts";

interface Parts {
  readonly caller: string;
  readonly maxCommandBytes: number;
  readonly log: ReplicatedLog<Replica>;
  readonly readiness: Readiness;
  readonly clock: Clock;
}

/** A small entry gets this long. A larger one waits as long as its leader lasts. */
const COMMIT_TIMEOUT_MS = 3_000;
/** Room for the other fields of a piece. */
const PIECE_OVERHEAD_BYTES = 1_024;

/** Commits entries of any size. One that is too large for the log travels in pieces. */
export class EntryWriter {
  readonly #parts: Parts;
  #divided = 0;

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  /** Makes one attempt. After a commit, it also waits for this replica to apply the entry. */
  async commit(entry: Entry): Promise<Outcome["kind"]> {
    const { caller, maxCommandBytes, log } = this.#parts;
    const whole = encodeEntry(entry);
    if (whole.length <= maxCommandBytes) return this.#propose(whole);
    const id = `${caller}/${++this.#divided}`;
    const size = maxCommandBytes - PIECE_OVERHEAD_BYTES;
    const pieces = Math.ceil(whole.length / size);
    const { revision } = log.machine;
    for (let piece = 0; ; piece++) {
      const bytes = whole.subarray(piece * size, (piece + 1) * size);
      const outcome = await this.#propose(encodeEntry({ kind: "piece", id, piece, pieces, bytes }));
      if (piece === pieces - 1) return outcome;
      // A new revision makes replicas drop the pieces.
      if (outcome !== "committed" || log.machine.revision !== revision) return "rejected";
    }
  }

  async #propose(command: Uint8Array): Promise<Outcome["kind"]> {
    const { log, readiness, clock } = this.#parts;
    const timeoutMs = command.length > SMALL_ENTRY_BYTES ? Infinity : COMMIT_TIMEOUT_MS;
    const outcome = await log.propose(command, { forward: true, timeoutMs });
    if (outcome.kind !== "committed") return outcome.kind;
    const isApplied = (): boolean => log.machine.index >= outcome.index;
    await readiness.until(isApplied, clock.now() + timeoutMs);
    return isApplied() ? "committed" : "unknown";
  }
}
