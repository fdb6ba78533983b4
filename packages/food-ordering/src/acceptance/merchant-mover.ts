import { pause, systemClock } from "@quorate/runtime";
import { randomUUID } from "node:crypto";
import type { MerchantPage, MerchantRequest, Merchants } from "../service/merchants.ts";
import { lastSeen, until } from "./faults.ts";
import type { HttpCaller } from "../load/workload.ts";

/** What became of merchants that were changed while ranges of them moved from shard to shard. */
export interface MovedMerchants {
  readonly changes: number;
  /** How often half of them moved, and then all that were left where it had been. */
  readonly moves: number;
  /** The longest time for which a range could neither be read nor written. */
  readonly frozenMs: number;
  /** Whether each is there once, as it was changed last. */
  readonly isSame: boolean;
}

const MERCHANTS = 20;
const PAGE = 7;
const CHANGE_EVERY_MS = 50;
const MOVE_EVERY_MS = 500;

/** Changes merchants in turn, and has their ranges move meanwhile. */
export class MerchantMover {
  readonly #caller: HttpCaller;
  readonly #merchants: Pick<Merchants, "ranges">;
  readonly #shards: readonly string[];
  readonly #ids: readonly string[];
  /** What each was called last. */
  readonly #names = new Map<string, string>();
  #changes = 0;
  #moves = 0;
  #frozenMs = 0;

  /** @param shards at least two */
  constructor(caller: HttpCaller, merchants: Pick<Merchants, "ranges">, shards: readonly string[]) {
    const run = randomUUID().slice(0, 8);
    this.#caller = caller;
    this.#merchants = merchants;
    this.#shards = shards;
    this.#ids = Array.from({ length: MERCHANTS }, (_, at) => `${run}-${at + MERCHANTS}`);
  }

  /** Until the signal aborts; at least once, all that it does. */
  async run(signal: AbortSignal): Promise<void> {
    for (const id of this.#ids) await this.#change(id);
    await Promise.all([this.#changeOn(signal), this.#moveOn(signal)]);
  }

  async check(): Promise<MovedMerchants> {
    const found = await until("the merchants can be read", () =>
      this.#read().catch(() => undefined),
    );
    const isSame =
      found.length === MERCHANTS && found.every(({ id, name }) => this.#names.get(id) === name);
    return { changes: this.#changes, moves: this.#moves, frozenMs: this.#frozenMs, isSame };
  }

  async #changeOn(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      await this.#change(this.#ids[this.#changes % MERCHANTS]!);
      await pause(systemClock, CHANGE_EVERY_MS, [signal]);
    }
  }

  async #moveOn(signal: AbortSignal): Promise<void> {
    const { ranges } = this.#merchants;
    const middle = this.#ids[MERCHANTS / 2]!;
    await insist("a range is split", () => ranges.split(middle));
    do {
      const all = await insist("the ranges can be read", () => ranges.ranges());
      const from = all.findLast(({ start }) => Buffer.from(start).toString() <= middle)!.group;
      const to = this.#shards[(this.#shards.indexOf(from) + 1) % this.#shards.length]!;
      const { frozenMs } = await insist("a range is moved", async () => {
        const moved = await ranges.move(middle, { to });
        return moved.kind === "moved" && moved;
      });
      await insist("a shard is drained", async () => (await ranges.drain(from), true));
      this.#frozenMs = Math.max(this.#frozenMs, frozenMs);
      this.#moves++;
      await pause(systemClock, MOVE_EVERY_MS, [signal]);
    } while (!signal.aborted);
  }

  /** The same change again, until it is known to be made. */
  async #change(id: string): Promise<void> {
    const name = `Kitchen ${++this.#changes}`;
    const merchant: MerchantRequest = { name, district: "Altona", menu: [] };
    await lastSeen(
      () => this.#caller.put(`/merchants/${id}`, merchant).catch(() => undefined),
      (answer) => answer?.status === 200,
    );
    this.#names.set(id, name);
  }

  /** Page by page, as far as they are its own. */
  async #read(): Promise<MerchantPage["merchants"]> {
    const found = [];
    for (let from: string | undefined = this.#ids[0]; from !== undefined;) {
      const path: string = `/merchants?limit=${PAGE}&from=${from}`;
      const page = (await this.#caller.get(path)) as object as MerchantPage;
      found.push(...page.merchants.filter(({ id }) => this.#names.has(id)));
      from = page.next !== undefined && this.#names.has(page.next) ? page.next : undefined;
    }
    return found;
  }
}

/** A move may meet a shard without a leader: whoever tries again goes on from there. */
function insist<T>(goal: string, work: () => Promise<T | false>): Promise<T> {
  return until(goal, async () => (await work().catch(() => false as const)) || undefined);
}
