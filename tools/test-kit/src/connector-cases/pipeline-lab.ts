import { cp, mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { onTestFinished } from "vitest";

interface Flow {
  named(id: string): Flow;
  map(change: (record: unknown) => unknown): Flow;
  to(sink: unknown, id: string): unknown;
}

interface Run {
  readonly done: Promise<unknown>;
  stop(savepoint?: unknown): Promise<unknown>;
}

/** The exports of `@quorate/stream` that the cases use. */
export interface StreamModule {
  createPipeline(): { from(source: unknown): Flow };
  runPipeline(pipeline: unknown, options: object): Run;
  fromArray(records: readonly string[]): unknown;
  fileCheckpoints(options: { directory: string }): unknown;
  memoryCheckpoints(): unknown;
  savepointDirectory(directory: string): unknown;
  readonly MemorySink: new () => unknown;
}

/** The ways in which a store loses data. A store may omit those whose cases are `exempt`. */
export interface LosableStore {
  /** Puts a new, empty store at the same address. */
  replace?(): Promise<unknown>;
  /** Deletes everything in the store. */
  empty?(): Promise<unknown>;
  /** Takes a backup, and returns the function that restores it. */
  backUp?(): Promise<() => Promise<unknown>>;
}

export const STORE_LOSSES = ["replaced", "emptied", "restored"] as const;
export type StoreLoss = (typeof STORE_LOSSES)[number];

/** Returns the function that causes a loss. A restore returns the store to its present state. */
export async function prepareLoss(
  store: LosableStore,
  loss: StoreLoss,
): Promise<() => Promise<unknown>> {
  const lose =
    loss === "restored"
      ? await store.backUp?.()
      : store[loss === "replaced" ? "replace" : "empty"]?.bind(store);
  if (!lose) throw new Error(`the store cannot be ${loss}; add the method, or a reason to exempt`);
  return lose;
}

/** Returns `count` records that sort in their order, such as `old-00`. */
export function recordsOf(prefix: string, count: number): readonly string[] {
  return Array.from({ length: count }, (_, at) => `${prefix}-${String(at).padStart(2, "0")}`);
}

/** The checkpoints of one test's pipeline, in a directory that is removed after the test. */
export class PipelineLab {
  readonly #stream: StreamModule;
  readonly #root: string;
  #directory: string;

  private constructor(stream: StreamModule, root: string) {
    this.#stream = stream;
    this.#root = root;
    this.#directory = join(root, "checkpoints");
  }

  static async create(stream: StreamModule): Promise<PipelineLab> {
    const root = await mkdtemp(join(tmpdir(), "quorate-connector-"));
    onTestFinished(() => rm(root, { recursive: true, force: true }));
    return new PipelineLab(stream, root);
  }

  checkpoints(): unknown {
    return this.#stream.fileCheckpoints({ directory: this.#directory });
  }

  savepoint(): unknown {
    return this.#stream.savepointDirectory(join(this.#root, "savepoint"));
  }

  loseCheckpoints(): Promise<void> {
    return rm(this.#directory, { recursive: true });
  }

  /** Copies the checkpoints, and returns the function that puts the copy in their place. */
  async backUpCheckpoints(): Promise<() => Promise<void>> {
    const copy = join(this.#root, "copy");
    await cp(this.#directory, copy, { recursive: true });
    return async () => {
      await rm(this.#directory, { recursive: true, force: true });
      await cp(copy, this.#directory, { recursive: true });
    };
  }

  /** Later runs use another directory, which is empty. */
  changeDirectory(): void {
    this.#directory += "-next";
  }

  /**
   * Starts a run. `refusal` resolves with the error that ended it, if any. It rejects if the run
   * would have restarted, which by default it does without limit.
   */
  start(
    pipeline: unknown,
    options: object,
  ): Run & { readonly refusal: Promise<Error | undefined> } {
    let isRetried = false;
    const restart = { delayMs: (): undefined => void (isRetried = true) };
    const run = this.#stream.runPipeline(pipeline, { restart, ...options });
    const refusal = run.done.then(
      () => undefined,
      (cause: Error) => {
        if (isRetried) throw new Error(`the run would restart after: ${cause.message}`, { cause });
        return cause;
      },
    );
    return { done: run.done, stop: (savepoint) => run.stop(savepoint), refusal };
  }
}
