import { type Clock, integerBetween, type Random } from "@quorate/runtime";
import type { ExchangeBatch } from "../src/core/exchange/exchange-batch.ts";
import type { Graph } from "../src/graph/graph.ts";
import type { SubtaskFactory } from "../src/run/attempt.ts";
import { type LoopOptions, SubtaskLoop } from "../src/run/subtask-loop.ts";
import type { SubtaskEvents, SubtaskHandle } from "../src/run/subtask-handle.ts";
import { alignmentMemory, WatermarkAlignment } from "../src/run/watermark-alignment.ts";
import { MAX_COPIES } from "./branches/input.ts";
import type { Cover } from "./stream-coverage.ts";

export interface ExchangeWorld {
  readonly clock: Clock;
  readonly random: Random;
  readonly subtasks: number;
  readonly batchRecords: number;
  readonly credits: number;
  /** Maximum delay between two subtasks, in ms. */
  readonly delayMs: number;
  /** Decides whether a message to or from a subtask is duplicated. */
  readonly isDuplicated: () => boolean;
  /** Called when a subtask has committed a checkpoint. */
  readonly onCommitted: () => void;
  /** Called when a subtask sends more than a barrier. */
  readonly onSent: () => void;
  readonly cover: Cover;
  readonly fail: (error: Error) => void;
}

/**
 * Batches that may exceed the credits: one for each record that a single event produces, one that
 * ends in a barrier, and one that was partly filled.
 */
const MAX_BEYOND_CREDITS: number = MAX_COPIES + 2;

/** Kinds of marks in an `ExchangeBatch`. */
const IDLE = 1;
const BARRIER = 2;

/** Subtasks of one attempt in one thread, with a slow network between them. */
export function simulatedSubtasks(
  graph: Graph,
  options: Omit<LoopOptions, "exchange" | "subtask" | "subtasks" | "giveWay" | "restored">,
  world: ExchangeWorld,
): SubtaskFactory {
  return (restored, eventsOf) => {
    const { clock, random, subtasks } = world;
    const exchange = new SimulatedExchange(world);
    const memory = alignmentMemory(subtasks, graph);
    const giveWay = (): Promise<void> =>
      new Promise((resolve) => clock.setTimer(random.next(), resolve));
    for (let subtask = 0; subtask < subtasks; subtask++) {
      const loop = new SubtaskLoop(
        graph,
        {
          ...options,
          restored,
          subtask,
          subtasks,
          giveWay,
          exchange: exchange.of(subtask),
          alignment: new WatermarkAlignment(memory, subtask, subtasks),
        },
        withDuplicateParts(eventsOf(subtask), world),
      );
      exchange.loops.push(loop);
    }
    return exchange.loops.map((loop) => withDuplicateRequests(loop, world));
  };
}

/** The network between the subtasks of one attempt. Each link delivers in order. */
class SimulatedExchange {
  readonly loops: SubtaskLoop[] = [];
  readonly #world: ExchangeWorld;
  /** Arrival time of the last message on each link. */
  readonly #comesAtMs = new Map<string, number>();
  /** Number of batches per link whose credit has not been returned. */
  readonly #inFlight = new Map<string, number>();

  constructor(world: ExchangeWorld) {
    this.#world = world;
  }

  of(subtask: number): NonNullable<LoopOptions["exchange"]> {
    const { batchRecords, credits } = this.#world;
    return {
      batchRecords,
      credits,
      send: (edge, target, batch) => this.#send(edge, subtask, target, batch),
      onForwarded: (edge, writer) => {
        const link = `${edge}: ${writer} to ${subtask}`;
        this.#deliver(`${link}, credit`, writer === subtask, () => {
          const left = (this.#inFlight.get(link) ?? 0) - 1;
          this.#inFlight.set(link, left);
          if (left < 0) this.#world.fail(new Error(`more credits than batches on ${link}`));
          this.loops[writer]?.subtask.job.outputs[edge]?.credit(subtask, 1);
          this.loops[writer]?.wake();
        });
      },
    };
  }

  #send(edge: number, subtask: number, target: number, batch: ExchangeBatch): void {
    const { credits, cover, fail } = this.#world;
    const link = `${edge}: ${subtask} to ${target}`;
    const inFlight = (this.#inFlight.get(link) ?? 0) + (isBareBarrier(batch) ? 0 : 1);
    this.#inFlight.set(link, inFlight);
    if (!isBareBarrier(batch)) this.#world.onSent();
    if (inFlight >= credits) cover("writers without credit");
    if (isIdle(batch)) cover("subtasks that told others that they are idle");
    if (inFlight > credits + MAX_BEYOND_CREDITS) {
      fail(new Error(`${inFlight} batches in flight on ${link}, with ${credits} credits`));
    }
    this.#deliver(link, subtask === target, () => {
      this.loops[target]?.subtask.job.gates[edge]?.receive(subtask, batch);
      this.loops[target]?.wake();
    });
  }

  #deliver(link: string, isSame: boolean, act: () => void): void {
    if (isSame) return act();
    const { clock, random, delayMs } = this.#world;
    const nowMs = clock.now();
    const comesAtMs = Math.max(this.#comesAtMs.get(link) ?? 0, nowMs + delayMs * random.next());
    this.#comesAtMs.set(link, comesAtMs);
    clock.setTimer(comesAtMs - nowMs, act);
  }
}

/** Duplicates checkpoint parts, which may then arrive during a later checkpoint. */
function withDuplicateParts(events: SubtaskEvents, world: ExchangeWorld): SubtaskEvents {
  return {
    ...events,
    onPart(part) {
      if (world.subtasks > 1) world.cover("parts aligned over several subtasks");
      if (world.isDuplicated()) {
        world.cover("parts that came again");
        again(world, () => events.onPart(part));
      }
      events.onPart(part);
    },
  };
}

/** Duplicates barrier and commit requests. */
function withDuplicateRequests(loop: SubtaskLoop, world: ExchangeWorld): SubtaskHandle {
  let committedId: number | undefined;
  return {
    start: () => loop.start(),
    barrier(id, isFinal) {
      loop.barrier(id, isFinal);
      if (!world.isDuplicated()) return;
      world.cover("barriers that came again");
      again(world, () => loop.barrier(id, isFinal));
      // The previous commit arrives again while this checkpoint is not stored yet.
      const previousId = committedId;
      if (previousId !== undefined) again(world, () => void loop.commit(previousId), 3);
    },
    async commit(id) {
      await loop.commit(id);
      committedId = id;
      world.onCommitted();
      if (world.isDuplicated()) again(world, () => void loop.commit(id));
    },
    metrics: () => loop.metrics(),
    close: () => loop.close(),
  };
}

/** Such a batch must use no credit, or back-to-back checkpoints could hold the last one forever. */
function isBareBarrier({ timestampsMs, marks }: ExchangeBatch): boolean {
  return timestampsMs.length === 0 && marks.at(-2) === BARRIER;
}

function isIdle({ marks }: ExchangeBatch): boolean {
  return marks.some((kind, at) => at % 3 === 1 && kind === IDLE);
}

function again({ clock, random }: ExchangeWorld, act: () => void, withinMs = 100): void {
  clock.setTimer(integerBetween(random, 0, withinMs), act);
}
