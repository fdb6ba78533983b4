import { type FileSystem, FileSystemError, type Random, seededRandom } from "@quorate/runtime";
import { MemoryFileSystem } from "@quorate/runtime/testing";
import * as fc from "fast-check";
import { assert } from "vitest";
import { type Call, LogModel, make, type ModelledWal, stateOf } from "./log-model.ts";

/** The signature of `openWal`. */
export type OpenLog = (
  options: { readonly directory: string; readonly segmentBytes: number },
  dependencies: { readonly fileSystem: FileSystem; readonly random: Random },
) => Promise<ModelledWal>;

type Ending = "close" | { readonly how: "kill" | "power loss"; readonly atOperation: number };

/** One run of a process: the calls it makes on the log, and how it stops. */
export interface Run {
  readonly calls: readonly Intent[];
  readonly ending: Ending;
}

/** A planned call. Its index is derived from `at` (0 to 1) and the length of the log at the time. */
export interface Intent {
  readonly kind: Call["kind"];
  readonly at: number;
  readonly lengths: readonly number[];
  readonly awaited: boolean;
}

const intent = fc.record<Intent>({
  kind: fc.oneof(
    { weight: 12, arbitrary: fc.constant("append" as const) },
    { weight: 4, arbitrary: fc.constant("truncateAfter" as const) },
    { weight: 2, arbitrary: fc.constant("dropBefore" as const) },
    { weight: 1, arbitrary: fc.constant("reset" as const) },
  ),
  at: fc.double({ min: 0, max: 1, noNaN: true }),
  lengths: fc.array(fc.oneof(fc.nat(40), fc.constantFrom(0, 500, 1_500)), { maxLength: 5 }),
  awaited: fc.boolean(),
});
const ending = fc.oneof(
  fc.constant<Ending>("close"),
  fc.record({
    how: fc.constantFrom("kill" as const, "power loss" as const),
    atOperation: fc.integer({ min: 1, max: 60 }),
  }),
);
export const lives: fc.Arbitrary<Run[]> = fc.array(
  fc.record<Run>({ calls: fc.array(intent, { maxLength: 20 }), ending }),
  {
    minLength: 1,
    maxLength: 6,
  },
);

/** A disk on which successive processes open the same log, each checked against the model. */
export class Machine {
  readonly #fileSystem = new MemoryFileSystem();
  readonly #openLog: OpenLog;
  readonly #random: Random;
  readonly #model = new LogModel();
  #records = 0;
  #isDown = false;
  #ending: Ending = "close";
  #operations = 0;

  constructor(seed: number, openLog: OpenLog) {
    this.#openLog = openLog;
    this.#random = seededRandom(seed);
    this.#fileSystem.onOperation = ({ path }) => {
      this.#operations++;
      if (this.#ending !== "close" && this.#operations >= this.#ending.atOperation) this.#end();
      if (this.#isDown) throw new FileSystemError("io-error", path, "the machine is down");
    };
  }

  /**
   * Runs one process. If it never reaches the file operation at which it should crash, it crashes
   * after its last call. Resolves to whether that operation was reached.
   */
  async live({ calls, ending: how }: Run): Promise<boolean> {
    this.#ending = how;
    this.#operations = 0;
    const wal = await this.#open();
    const outcomes: Promise<void>[] = [];
    for (const { awaited, ...chosen } of wal ? calls : []) {
      const outcome = this.#make(wal!, this.#concrete(wal!, chosen));
      outcomes.push(outcome);
      if (awaited) await outcome;
    }
    if (how === "close") {
      await Promise.all(outcomes);
      assert.deepEqual(await stateOf(wal!), this.#model.now);
    }
    const ended = this.#isDown;
    this.#end();
    await wal?.close().catch(() => {});
    await Promise.all(outcomes);
    this.#isDown = false;
    return ended;
  }

  #end(): void {
    if (this.#isDown || this.#ending === "close") return;
    this.#isDown = true;
    if (this.#ending.how === "kill") this.#fileSystem.kill();
    else this.#fileSystem.crash(this.#random.next() < 0.1 ? undefined : this.#random);
  }

  /** Opens the log and checks its contents. Returns `undefined` if the process crashes first. */
  async #open(): Promise<ModelledWal | undefined> {
    try {
      const wal = await this.#openLog(
        { directory: "/log", segmentBytes: 2_048 },
        { fileSystem: this.#fileSystem, random: this.#random },
      );
      const found = await stateOf(wal);
      this.#model.restart(found);
      return wal;
    } catch (error) {
      if (this.#isDown) return undefined;
      throw error;
    }
  }

  async #make(wal: ModelledWal, call: Call): Promise<void> {
    const state = this.#model.call(call);
    try {
      await make(wal, call);
      this.#model.acknowledge(state);
    } catch (error) {
      if (!this.#isDown) throw error;
    }
  }

  #concrete(wal: ModelledWal, { kind, at, lengths }: Omit<Intent, "awaited">): Call {
    const { firstIndex, records } = this.#model.now;
    const lastIndex = firstIndex + records.length - 1;
    if (!this.#isDown) assert.deepEqual([wal.firstIndex, wal.lastIndex], [firstIndex, lastIndex]);
    switch (kind) {
      case "append":
        return { kind, records: lengths.map((length) => this.#record(length)) };
      case "truncateAfter": // most truncations are short
        return { kind, index: lastIndex - Math.round(records.length * at ** 3) };
      case "dropBefore":
        return { kind, index: firstIndex + Math.round(records.length * at ** 2) };
      case "reset":
        return { kind, nextIndex: Math.round(2 * lastIndex * at) + 3 };
      default:
        return kind satisfies never;
    }
  }

  /** Generates a record that is unique unless it is empty or very short. */
  #record(length: number): string {
    return `${this.#records++}.`.repeat(Math.ceil(length / 2)).slice(0, length);
  }
}

export function intentOf(kind: Call["kind"], at: number, ...lengths: number[]): Intent {
  return { kind, at, lengths, awaited: true };
}
