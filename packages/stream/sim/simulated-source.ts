import { type Clock, integerBetween, pause, type Random } from "@quorate/runtime";
import type { Batch } from "../src/core/sources/batch.ts";
import type { Source, SourceContext, SourceReader } from "../src/graph/connector.ts";
import type { SimulatedEvent, SimulatedSplit } from "./simulated-events.ts";
import type { Cover } from "./stream-coverage.ts";

/** The clock, randomness and faults that a source sees in one incarnation. */
export interface SourceWorld {
  readonly clock: Clock;
  readonly random: Random;
  /** Average delay of a batch, in ms. */
  readonly delayMs: number;
  readonly maxRecords: number;
  /** Whether the first split, which has no name, has `positionBefore`. The others always do. */
  readonly hasInnerPositions: boolean;
  readonly cover: Cover;
  /** Whether reading fails now. */
  readonly fails: () => boolean;
  readonly fail: (error: Error) => void;
}

/**
 * Splits that survive the process. The source remembers the positions that were reported as
 * checkpointed, and fails the simulation if a reader starts before one of them.
 */
export class SimulatedSource {
  readonly #splits: SimulatedSplit[];
  readonly #checkpointed = new Map<string, number>();

  constructor(splits: readonly SimulatedSplit[]) {
    this.#splits = splits.map((split, at) => (at === 0 ? { ...split, name: "" } : split));
  }

  /** Adds input between two runs. Each split is appended to an existing one or added as new. */
  extend(splits: readonly SimulatedSplit[], random: Random): void {
    const count = this.#splits.length;
    for (const [at, split] of splits.entries()) {
      const old = at < count && random.next() < 0.5 ? this.#splits[at] : undefined;
      if (old) this.#splits[at] = { name: old.name, events: [...old.events, ...split.events] };
      else this.#splits.push(split);
    }
  }

  in(world: SourceWorld): Source<SimulatedEvent> {
    return { open: (context) => this.#open(context, world) };
  }

  #open(context: SourceContext, world: SourceWorld): SourceReader<SimulatedEvent> {
    for (const [split, checkpointed] of this.#checkpointed) {
      const position = (context.positions.get(split) as number | undefined) ?? 0;
      if (position >= checkpointed) continue;
      world.fail(
        new Error(`split ${split} is read from ${position}; ${checkpointed} was checkpointed`),
      );
    }
    const { subtask, subtasks, positions } = context;
    const mine = this.#splits
      .filter((_, at) => at % subtasks === subtask)
      .map(({ name, events }) => {
        return { name, events, at: (positions.get(name) as number | undefined) ?? 0 };
      });
    return {
      [Symbol.asyncIterator]: () => read(mine, context, world),
      checkpointed: async (stored) => {
        await pause(world.clock, world.delayMs * world.random.next(), []);
        for (const [split, position] of stored) {
          const before = this.#checkpointed.get(split) ?? 0;
          this.#checkpointed.set(split, Math.max(before, (position as number | undefined) ?? 0));
        }
      },
    };
  }
}

interface OpenSplit {
  readonly name: string;
  readonly events: readonly SimulatedEvent[];
  at: number;
}

async function* read(
  splits: readonly OpenSplit[],
  { signal }: SourceContext,
  world: SourceWorld,
): AsyncGenerator<Batch<SimulatedEvent>> {
  const { clock, random, delayMs, maxRecords } = world;
  const isLast = ({ at, events }: OpenSplit): boolean => at >= events.length;
  for (const split of splits) {
    yield { records: [], split: split.name, position: split.at, isLast: isLast(split) };
  }
  for (;;) {
    const open = splits.filter((split) => !isLast(split));
    const split = open[integerBetween(random, 0, open.length - 1)];
    if (!split || signal.aborted) return;
    // Sometimes long enough for a split to become idle.
    const factor = random.next() < 0.05 ? 20 : 2;
    if (random.next() < 0.7) await pause(clock, delayMs * factor * random.next(), [signal]);
    if (world.fails()) throw new Error(`split ${split.name} cannot be read`);
    const records = split.events.slice(split.at, split.at + integerBetween(random, 0, maxRecords));
    const first = split.at;
    split.at += records.length;
    const batch = { records, split: split.name, position: split.at, isLast: isLast(split) };
    const positionBefore = (index: number): number => {
      world.cover("barriers inside a batch");
      return first + index;
    };
    yield world.hasInnerPositions || split.name !== "" ? { ...batch, positionBefore } : batch;
  }
}
