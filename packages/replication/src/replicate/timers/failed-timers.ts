import { describeValue } from "@quorate/runtime/options/internal";
import type { Size } from "../state/state-size.ts";
import { sizeOfTimer } from "./timer-size.ts";
import type { ScheduledCall } from "./timers.ts";

/** The record of a timer whose action threw. */
export interface TimerFailure {
  readonly name: string;
  readonly atMs: number;
  readonly failedAtMs: number;
  readonly error: string;
}

/** A timer whose action threw at `atMs`. */
export interface Failure {
  readonly timer: ScheduledCall;
  readonly atMs: number;
  readonly error: string;
}

type FailedCall = Pick<ScheduledCall, "action" | "args"> & { readonly failure: TimerFailure };

/** The failures of one name, latest first. Links never change, so an undo needs no copy. */
interface Link {
  readonly call: FailedCall;
  readonly order: number;
  /** The number and the size of this failure and the earlier ones. */
  readonly count: number;
  readonly size: Size;
  readonly earlier: Link | undefined;
}

/** The memory of a failure beyond that of a pending timer, without its error. */
const FAILURE_BYTES = 150;
const MAX_ERROR_CHARACTERS = 1_000;
const MAX_EXPLAINED_NAMES = 100;

/** The timers whose action threw. Several may have the same name. */
export class FailedTimers {
  readonly #byName = new Map<string, Link>();
  readonly #used: Size;
  #size = 0;
  #added = 0;
  /** During `tentatively`, the earlier value of each name that has changed. */
  #before: Map<string, Link | undefined> | undefined;

  /** @param used Includes the size of these timers from now on. */
  constructor(stored: readonly ScheduledCall[], used: Size) {
    this.#used = used;
    for (const { action, args, failure } of stored)
      if (failure) this.#add({ action, args, failure });
  }

  get size(): number {
    return this.#size;
  }

  /** Returns their stored form, oldest first: timers that are never due. */
  stored(): ScheduledCall[] {
    return Array.from(this.#byName.values().flatMap(linksFrom))
      .sort((a, b) => a.order - b.order)
      .map(({ call }, at) => ({ ...call, name: `\0failed/${at}`, atMs: Infinity }));
  }

  /** Returns the failed timers of this name, oldest first. */
  named(name: string): FailedCall[] {
    return Array.from(linksFrom(this.#byName.get(name)), ({ call }) => call).toReversed();
  }

  /** The name must have a failed timer. */
  sizeOf(name: string): Size {
    return this.#byName.get(name)!.size;
  }

  add({ timer: { name, atMs, action, args }, atMs: failedAtMs, error }: Failure): void {
    this.#add({ action, args, failure: { name, atMs, failedAtMs, error } });
  }

  discard(name: string): void {
    this.#set(name, undefined);
  }

  /** Calls `use`, and undoes its changes. */
  tentatively<Result>(use: () => Result): Result {
    const before = (this.#before = new Map<string, Link | undefined>());
    try {
      return use();
    } finally {
      this.#before = undefined;
      for (const [name, link] of before) this.#set(name, link);
    }
  }

  explain(): string[] {
    const { size } = this;
    if (size === 0) return [];
    const shown = [...this.#byName.values().take(MAX_EXPLAINED_NAMES)].map(({ call }) => call);
    const { action, failure } = shown.at(-1)!;
    const names = shown.map((call) => describeValue(call.failure.name)).join(", ");
    return [
      `${size} ${size === 1 ? "timer has" : "timers have"} failed. An error, in the action ` +
        `${describeValue(action)}, was: ${failure.error}. Use timers.rerun() or timers.discard(), or those commands of quorate-replicate, for ` +
        `${names}${this.#byName.size > shown.length ? " and the others in timers.list()" : ""}`,
    ];
  }

  #add(call: FailedCall): void {
    const earlier = this.#byName.get(call.failure.name);
    const count = (earlier?.count ?? 0) + 1;
    const size = sizeOfTimer(call.failure.name, call.args);
    size.bytes += FAILURE_BYTES + call.failure.error.length;
    if (earlier) size.add(earlier.size);
    this.#set(call.failure.name, { call, order: this.#added++, count, size, earlier });
  }

  #set(name: string, link: Link | undefined): void {
    const old = this.#byName.get(name);
    if (this.#before?.has(name) === false) this.#before.set(name, old);
    this.#size += (link?.count ?? 0) - (old?.count ?? 0);
    if (old) this.#used.add(old.size, -1);
    if (link) this.#used.add(link.size);
    if (link) this.#byName.set(name, link);
    else this.#byName.delete(name);
  }
}

function* linksFrom(latest: Link | undefined): Generator<Link> {
  for (let link = latest; link; link = link.earlier) yield link;
}

/** Never throws, whatever an action has thrown. */
export function describeThrown(thrown: unknown): string {
  try {
    return String(thrown).slice(0, MAX_ERROR_CHARACTERS);
  } catch {
    return "a value that cannot be converted to a string";
  }
}
