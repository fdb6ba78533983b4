import { type Clock, pause, type Random } from "@quorate/runtime";
import type { Sink, SinkContext, SinkWriter } from "../src/graph/connector.ts";
import type { Cover } from "./stream-coverage.ts";

/** One result of the pipeline, with the branch that produced it. */
export interface Line {
  readonly branch: string;
  /** If the branch guarantees an order, it holds among lines with the same key. */
  readonly key: string;
  readonly text: string;
}

export type SinkStep = "write" | "prepare" | "commit" | "recover";

/** The clock, randomness and faults that a sink sees in one incarnation. */
export interface SinkWorld {
  readonly clock: Clock;
  readonly random: Random;
  /** Maximum delay of a call, in ms. */
  readonly delayMs: number;
  /** Maximum number of records in one write. */
  readonly maxRecords: number;
  /** Identifies the incarnation, so that transaction names are unique across incarnations. */
  readonly incarnation: string;
  /** Decides whether a call fails, and whether before or after it takes effect. */
  readonly fails: (step: SinkStep) => "before" | "after" | undefined;
  readonly cover: Cover;
  readonly fail: (error: Error) => void;
}

/**
 * A transactional sink that survives the process. A prepared transaction remains until it is
 * committed or aborted, and a commit is permanent.
 */
export class TransactionalLog {
  readonly #prepared = new Map<string, readonly Line[]>();
  readonly #committed = new Map<string, readonly Line[]>();
  /** Commits that failed or were interrupted, so the process does not know their outcome. */
  readonly #inDoubt = new Set<string>();
  #opened = 0;
  /** Number of `commit` calls in flight. */
  committing = 0;
  onCommit: (transaction: string, lines: number) => void = () => {};

  /** The committed lines, in commit order. */
  get lines(): readonly Line[] {
    return [...this.#committed.values()].flat();
  }

  in(world: SinkWorld): Sink<Line> {
    return {
      recover: (_, transactions) => this.#recover(transactions as readonly string[], world),
      open: (context) => this.#open(context, world),
    };
  }

  async #recover(transactions: readonly string[], world: SinkWorld): Promise<void> {
    for (const transaction of transactions) {
      await call(world, "recover", () => {
        if (this.#prepared.has(transaction)) world.cover("transactions committed by a recovery");
        if (this.#inDoubt.has(transaction)) world.cover("commits retried");
        this.#commit(transaction, world);
      });
    }
    world.cover("transactions dropped by a recovery", this.#prepared.size);
    this.#prepared.clear();
  }

  #open({ subtask }: SinkContext, world: SinkWorld): SinkWriter<Line> {
    const writer = `${world.incarnation}/${this.#opened++}/${subtask}`;
    let open: Line[] = [];
    return {
      write: (records) => {
        if (records.length > world.maxRecords) {
          world.fail(new Error(`${records.length} records in one write`));
        }
        return call(world, "write", () => void open.push(...records));
      },
      prepare: async (checkpointId) => {
        const transaction = `${writer}/${checkpointId}`;
        const lines = open;
        await call(world, "prepare", () => {
          if (lines.length > 0) this.#prepared.set(transaction, lines);
        });
        open = [];
        return lines.length > 0 ? transaction : undefined;
      },
      commit: async (transaction) => {
        const name = transaction as string;
        this.#inDoubt.add(name);
        this.committing++;
        try {
          await call(world, "commit", () => this.#commit(name, world));
          this.#inDoubt.delete(name);
        } finally {
          this.committing--;
        }
      },
    };
  }

  #commit(transaction: string, { fail }: SinkWorld): void {
    if (this.#committed.has(transaction)) return;
    const lines = this.#prepared.get(transaction);
    if (!lines) return fail(new Error(`${transaction} is committed but was not prepared`));
    this.#prepared.delete(transaction);
    this.#committed.set(transaction, lines);
    this.onCommit(transaction, lines.length);
  }
}

/** A remote call. It may fail before or after its effect, or be interrupted by a crash. */
async function call(world: SinkWorld, step: SinkStep, effect: () => void): Promise<void> {
  const { clock, random, delayMs } = world;
  const failure = world.fails(step);
  await pause(clock, delayMs * random.next(), []);
  if (failure === "before") throw new Error(`${step} failed`);
  effect();
  await pause(clock, delayMs * random.next(), []);
  if (failure === "after") throw new Error(`${step} failed after it took effect`);
}
