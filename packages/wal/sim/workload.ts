import { integerBetween, type Random } from "@quorate/runtime";
import { isDiskError } from "@quorate/simulation";
import { WalError, type Wal } from "../src/index.ts";
import { type Call, type LogModel, make } from "@quorate/test-kit/log-model";
import { pack } from "../src/packed-records.ts";
import type { WalCoverage } from "./wal-coverage.ts";

const KINDS = ["append", "truncateAfter", "dropBefore", "reset"] as const;
const WEIGHTS = [14, 3, 2, 1];

/** Makes random calls on an open log and records them in the model. */
export class Workload {
  readonly #wal: Wal;
  readonly #model: LogModel;
  readonly #random: Random;
  readonly #name: string;
  readonly #cover: (situation: WalCoverage) => void;
  readonly #outcomes: Promise<void>[] = [];
  #records = 0;
  /** Whether a write failed, so that the log rejects further calls. */
  hasFailed: boolean = false;
  /** Number of acknowledged calls. */
  acknowledged: number = 0;

  constructor(
    wal: Wal,
    model: LogModel,
    random: Random,
    { name, cover }: { readonly name: string; readonly cover: (situation: WalCoverage) => void },
  ) {
    this.#wal = wal;
    this.#model = model;
    this.#random = random;
    this.#name = name;
    this.#cover = cover;
  }

  /** Makes this many calls and awaits some of them. Resolves when all have settled. */
  async work(calls: number): Promise<void> {
    for (let number = 0; number < calls && !this.hasFailed; number++) {
      const outcome = this.#execute(this.#randomCall());
      outcome.catch(() => {}); // rethrown by `Promise.all` below
      this.#outcomes.push(outcome);
      if (this.#random.next() < 0.5) await outcome;
    }
    await Promise.all(this.#outcomes);
  }

  async #execute(call: Call): Promise<void> {
    const before = this.#wal.lastIndex;
    const promise = this.#make(call);
    const wasAccepted = call.kind !== "append" || this.#wal.lastIndex !== before;
    const state = wasAccepted ? this.#model.call(call) : undefined;
    try {
      await promise;
      if (state !== undefined) this.#model.acknowledge(state);
      this.acknowledged++;
      if (call.kind === "truncateAfter") this.#cover("truncations");
      if (call.kind === "dropBefore") this.#cover("records dropped");
      if (call.kind === "reset") this.#cover("resets");
    } catch (error) {
      this.#handleRejection(error, wasAccepted);
    }
  }

  /** Half of the appends pass their records in one buffer, whichever format the log has. */
  #make(call: Call): Promise<unknown> {
    if (call.kind !== "append" || call.records.length === 0 || this.#records % 2 === 0) {
      return make(this.#wal, call);
    }
    const bytes = Buffer.concat(call.records.map((text) => pack(Buffer.from(text)).bytes));
    return this.#wal.appendPacked([{ bytes, count: call.records.length }]);
  }

  #handleRejection(error: unknown, wasAccepted: boolean): void {
    const { code } = error as { readonly code?: unknown };
    if (!wasAccepted && (code === "overloaded" || code === "too-large")) {
      return this.#cover("rejected appends");
    }
    if (!(error instanceof WalError && error.code === "failed" && isDiskError(error))) throw error;
    if (!this.hasFailed) this.#cover("failed logs");
    this.hasFailed = true;
  }

  #randomCall(): Call {
    const { firstIndex, lastIndex } = this.#wal;
    const at = this.#random.next();
    const count = lastIndex - firstIndex + 1;
    switch (this.#randomKind()) {
      case "append":
        return { kind: "append", records: this.#randomRecords() };
      case "truncateAfter": // most truncations are short
        return { kind: "truncateAfter", index: lastIndex - Math.round(count * at ** 3) };
      case "dropBefore":
        return { kind: "dropBefore", index: firstIndex + Math.round(count * at ** 2) };
      case "reset":
        return { kind: "reset", nextIndex: Math.round(2 * lastIndex * at) + 3 };
    }
  }

  #randomKind(): Call["kind"] {
    let remaining = integerBetween(this.#random, 0, WEIGHTS.reduce((sum, each) => sum + each) - 1);
    return KINDS[WEIGHTS.findIndex((weight) => (remaining -= weight) < 0)]!;
  }

  #randomRecords(): string[] {
    return Array.from({ length: integerBetween(this.#random, 0, 5) }, () => {
      const longest = this.#random.next() < 0.2 ? 1_500 : 40;
      const length = integerBetween(this.#random, 0, longest);
      // Records are unique unless they are very short.
      const text = `${this.#name}.${this.#records++}.`;
      return text.repeat(Math.ceil(length / text.length)).slice(0, length);
    });
  }
}
