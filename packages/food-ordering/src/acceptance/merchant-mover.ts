import { pause, systemClock } from "@quorate/runtime";
import { randomUUID } from "node:crypto";
import type { MerchantPage, MerchantRequest, Merchants } from "../service/merchants.ts";
import { pollUntil, waitFor } from "./faults.ts";
import type { HttpCaller } from "../load/workload.ts";

/** The result of updating merchants while their ranges moved between shards. */
export interface MovedMerchants {
  readonly changes: number;
  /** The number of rounds. Each moves half of the merchants, and then drains the source shard. */
  readonly moves: number;
  /** The longest time for which a range was frozen. */
  readonly frozenMs: number;
  /** Whether every merchant is listed once, with its last update. */
  readonly isSame: boolean;
}

const MERCHANTS = 20;
const PAGE = 7;
const CHANGE_EVERY_MS = 50;
const MOVE_EVERY_MS = 500;

/** Updates merchants round-robin, and concurrently moves their ranges. */
export class MerchantMover {
  readonly #caller: HttpCaller;
  readonly #merchants: Pick<Merchants, "ranges">;
  readonly #shards: readonly string[];
  readonly #ids: readonly string[];
  /** The last name written for each merchant ID. */
  readonly #names = new Map<string, string>();
  #changes = 0;
  #moves = 0;
  #frozenMs = 0;

  /** @param shards The names of at least two shards. */
  constructor(caller: HttpCaller, merchants: Pick<Merchants, "ranges">, shards: readonly string[]) {
    const run = randomUUID().slice(0, 8);
    this.#caller = caller;
    this.#merchants = merchants;
    this.#shards = shards;
    // The offset gives every number two digits, so that the IDs are in key order.
    this.#ids = Array.from({ length: MERCHANTS }, (_, at) => `${run}-${at + MERCHANTS}`);
  }

  /** Runs until the signal aborts. Completes at least one round of moves. */
  async run(signal: AbortSignal): Promise<void> {
    for (const id of this.#ids) await this.#change(id);
    await Promise.all([this.#changeLoop(signal), this.#moveLoop(signal)]);
  }

  async check(): Promise<MovedMerchants> {
    const found = await waitFor("the merchants can be read", () =>
      this.#read().catch(() => undefined),
    );
    const isSame =
      found.length === MERCHANTS && found.every(({ id, name }) => this.#names.get(id) === name);
    return { changes: this.#changes, moves: this.#moves, frozenMs: this.#frozenMs, isSame };
  }

  async #changeLoop(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      await this.#change(this.#ids[this.#changes % MERCHANTS]!);
      await pause(systemClock, CHANGE_EVERY_MS, [signal]);
    }
  }

  async #moveLoop(signal: AbortSignal): Promise<void> {
    const { ranges } = this.#merchants;
    const middle = this.#ids[MERCHANTS / 2]!;
    await retry("a range is split", () => ranges.split(middle));
    do {
      const all = await retry("the ranges can be read", () => ranges.ranges());
      const from = all.findLast(({ start }) => Buffer.from(start).toString() <= middle)!.group;
      const to = this.#shards[(this.#shards.indexOf(from) + 1) % this.#shards.length]!;
      const { frozenMs } = await retry("a range is moved", async () => {
        const moved = await ranges.move(middle, { to });
        return moved.kind === "moved" && moved;
      });
      await retry("a shard is drained", async () => (await ranges.drain(from), true));
      this.#frozenMs = Math.max(this.#frozenMs, frozenMs);
      this.#moves++;
      await pause(systemClock, MOVE_EVERY_MS, [signal]);
    } while (!signal.aborted);
  }

  /** Renames a merchant, and retries until the write is acknowledged. */
  async #change(id: string): Promise<void> {
    const name = `Kitchen ${++this.#changes}`;
    const merchant: MerchantRequest = { name, district: "Altona", menu: [] };
    await pollUntil(
      () => this.#caller.put(`/merchants/${id}`, merchant).catch(() => undefined),
      (response) => response?.status === 200,
    );
    this.#names.set(id, name);
  }

  /** Reads this run's merchants, page by page. */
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

/** Retries until `work` succeeds. A move can hit a leaderless shard, and a retry resumes it. */
function retry<T>(goal: string, work: () => Promise<T | false>): Promise<T> {
  return waitFor(goal, async () => (await work().catch(() => false as const)) || undefined);
}
