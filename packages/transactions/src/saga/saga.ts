import { Backoff, type Clock, pause, type Random, systemRandom } from "@quorate/runtime";
import type { Decisions } from "../decisions.ts";
import { SagaJournal, type SagaEnd, type StepEnd } from "./saga-journal.ts";

/** What a step is given. */
export interface SagaContext<Input, Results> {
  readonly input: Input;
  /** Of the steps before it, by their names. */
  readonly results: Results;
  /**
   * The same each time that this step runs, or is undone, for this saga: sent along, it lets a service see what it has
   * done already.
   */
  readonly key: string;
}

export interface SagaStep<Input, Results, Result> {
  /** Resolves to plain data. It may run again, when its process has died in the middle. */
  run(context: SagaContext<Input, Results>): Promise<Result>;
  /**
   * Makes up for `run`, also for one that failed, and may have had its effect all the same. Repeated until it succeeds.
   *
   * @default there is nothing to make up for
   */
  undo?(context: SagaContext<Input, Results>): Promise<unknown>;
}

interface NamedStep {
  readonly name: string;
  readonly step: SagaStep<unknown, unknown, unknown>;
  readonly isPivot: boolean;
}

/** The steps of a saga, in their order. Adding one gives a new list, and leaves this one as it is. */
export class SagaSteps<Input, Results extends object = object> {
  readonly all: readonly NamedStep[];

  constructor(all: readonly NamedStep[] = []) {
    this.all = all;
  }

  step<Name extends string, Result>(
    name: Name,
    step: SagaStep<Input, Results, Result>,
  ): SagaSteps<Input, Results & Readonly<Record<Name, Result>>> {
    return this.#with(name, step, false);
  }

  /** The step after which there is no way back: those behind it are repeated until they succeed. */
  pivot<Name extends string, Result>(
    name: Name,
    step: SagaStep<Input, Results, Result>,
  ): SagaSteps<Input, Results & Readonly<Record<Name, Result>>> {
    return this.#with(name, step, true);
  }

  #with<Result>(name: string, step: SagaStep<Input, Results, Result>, isPivot: boolean) {
    const added = { name, step: step as unknown as NamedStep["step"], isPivot };
    return new SagaSteps<Input, never>([...this.all, added]);
  }
}

/** How a saga ended. */
export type SagaOutcome<Results> =
  | { readonly kind: "finished"; readonly results: Results }
  /** A step failed, and those before it are made up for. */
  | { readonly kind: "undone"; readonly step: string; readonly reason: string };

export interface SagaWorld {
  readonly decisions: Decisions;
  readonly clock: Clock;
  readonly random?: Random;
  /** For so long a process that has died may hold up a saga. */
  readonly overdueMs: number;
  /** Told of each failure after which something is repeated. */
  readonly onFailure: (error: Error) => void;
}

/** Between two attempts of what must succeed. */
const RETRY = { minBackoffMs: 100, maxBackoffMs: 30_000 };
/** Between two looks at a saga that another process runs. */
const LOOK_MS = 500;

/**
 * Steps that each have their effect at once, and are made up for when a later one fails (Garcia-Molina and Salem,
 * 1987). How each step ended is a record of which the first writer wins. So whoever runs the same saga, after a crash
 * or by mistake at the same time, goes the same way.
 */
export class Saga<Input, Results> {
  readonly #steps: readonly NamedStep[];
  readonly #journal: SagaJournal;
  readonly #world: SagaWorld;

  constructor(name: string, steps: SagaSteps<Input>, world: SagaWorld) {
    this.#steps = steps.all;
    this.#journal = new SagaJournal(name, world);
    this.#world = world;
  }

  /**
   * Runs the saga to its end. With an id that was used before it goes on, or resolves to how it ended; the input is
   * then that of the first call. What a process leaves behind, another one of the name goes on with by itself.
   *
   * @throws the signal's reason when it aborts first: the saga goes on later
   */
  async run(
    id: string,
    input: Input,
    { signal }: { readonly signal?: AbortSignal } = {},
  ): Promise<SagaOutcome<Results>> {
    const owner = crypto.randomUUID();
    const begun = await this.#until(signal, () => this.#journal.begin(id, input, owner));
    if (begun.end) return begun.end as SagaOutcome<Results>;
    for (let first = begun.claim; ; first = undefined) {
      const claim = first ?? (await this.#until(signal, () => this.#journal.claim(id)));
      if (claim === "over") {
        return (await this.#until(signal, () => this.#journal.end(id))) as SagaOutcome<Results>;
      }
      if (claim !== undefined) {
        try {
          const end = await this.#go(id, begun.input, claim.signal(signal), claim === first);
          return end as SagaOutcome<Results>;
        } catch (error) {
          if (!claim.isLost) throw error; // else another process has taken over, and is waited for
        } finally {
          claim.stop();
        }
      }
      await pause(this.#world.clock, LOOK_MS, [signal]);
      signal?.throwIfAborted();
    }
  }

  /** Those that somebody has begun and nobody runs. */
  abandoned(): Promise<readonly string[]> {
    return this.#journal.abandoned();
  }

  /** @param isFirst when no step has ended yet */
  async #go(id: string, input: unknown, signal: AbortSignal, isFirst: boolean): Promise<SagaEnd> {
    const results: Record<string, unknown> = {};
    const contextOf = ({ name }: NamedStep) => {
      return { input, results: { ...results }, key: `${id}/${name}` };
    };
    let isBehindPivot = false;
    for (const [at, step] of this.#steps.entries()) {
      const context = contextOf(step);
      const found = isFirst
        ? undefined
        : await this.#until(signal, () => this.#journal.find(id, step.name));
      const kept = found ?? (await this.#run(id, step, context, isBehindPivot, signal));
      if ("kind" in kept) return kept;
      if ("failure" in kept) {
        for (const done of this.#steps.slice(0, at + 1).toReversed()) {
          await this.#undo(id, done, contextOf(done), signal);
        }
        const end = { kind: "undone", step: step.name, reason: kept.failure } as const;
        return this.#until(signal, () => this.#journal.conclude(id, end));
      }
      results[step.name] = kept.result;
      isBehindPivot ||= step.isPivot;
    }
    return this.#until(signal, () => this.#journal.conclude(id, { kind: "finished", results }));
  }

  async #run(
    id: string,
    { name, step }: NamedStep,
    context: SagaContext<unknown, object>,
    mustSucceed: boolean,
    signal: AbortSignal,
  ): Promise<StepEnd | SagaEnd> {
    const run = async (): Promise<StepEnd> => ({ result: await step.run(context) });
    const own = mustSucceed
      ? await this.#until(signal, run)
      : await run().catch((error: unknown) => ({ failure: (error as Error).message }));
    signal.throwIfAborted();
    const kept = await this.#until(signal, () =>
      "result" in own && name === this.#steps.at(-1)!.name
        ? this.#journal.finish(id, name, { ...context.results, [name]: own.result })
        : this.#journal.keep(id, name, own),
    );
    // Somebody else has found that it failed, and may have made up for it before it took effect here.
    if ("failure" in kept && "result" in own)
      await this.#until(signal, async () => step.undo?.(context));
    return kept;
  }

  async #undo(
    id: string,
    { name, step }: NamedStep,
    context: SagaContext<unknown, unknown>,
    signal: AbortSignal,
  ): Promise<void> {
    if (await this.#until(signal, () => this.#journal.isUndone(id, name))) return;
    await this.#until(signal, async () => step.undo?.(context));
    await this.#until(signal, () => this.#journal.undone(id, name));
  }

  /** Repeats it until it succeeds, or the signal aborts. */
  async #until<T>(signal: AbortSignal | undefined, attempt: () => Promise<T>): Promise<T> {
    const { clock, random = systemRandom, onFailure } = this.#world;
    const backoff = new Backoff(RETRY, random);
    for (;;) {
      signal?.throwIfAborted();
      try {
        return await attempt();
      } catch (error) {
        onFailure(error as Error);
      }
      await pause(clock, backoff.next(), [signal]);
    }
  }
}
