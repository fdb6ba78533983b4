import { KvError } from "@quorate/kv";
import { type Clock, pause } from "@quorate/runtime";
import type { EventLog } from "../event-log.ts";

/** The last ones that were acknowledged: of a few seconds under a demo's load. */
const MAX_WRITES = 2_000;
/** Writes from so long before a failure until so long after it are looked for. */
const BEFORE_MS = 5_000;
const AFTER_MS = 3_000;
const AT_ONCE = 16;
/** Without a majority nothing can be read: so often it is tried again, which each takes some seconds. */
const MAX_ATTEMPTS = 60;

/** What is looked for after a failure. */
export interface AuditedWrites {
  /** In the plural, such as "orders". */
  readonly name: string;
  /** Whether there is something at this path. @throws {KvError} `unavailable`: nobody can tell; it is asked again. */
  readonly isThere: (location: string) => Promise<boolean>;
}

/** Looks whether what was acknowledged around a failure is there. */
export class WriteAudit {
  readonly #writes: AuditedWrites;
  readonly #events: Pick<EventLog, "add">;
  readonly #clock: Clock;
  #acknowledged: { readonly location: string; readonly atMs: number }[] = [];
  #isUnderWay = false;
  readonly #ending = new AbortController();

  constructor(writes: AuditedWrites, events: Pick<EventLog, "add">, clock: Clock) {
    this.#writes = writes;
    this.#events = events;
    this.#clock = clock;
  }

  /** @param location the path of what was written */
  acknowledged(location: string): void {
    this.#acknowledged.push({ location, atMs: this.#clock.now() });
    // Seldom, since it copies them.
    if (this.#acknowledged.length >= 2 * MAX_WRITES) {
      this.#acknowledged = this.#acknowledged.slice(-MAX_WRITES);
    }
  }

  /** Of a failure at this moment. What it finds, it tells as an event; failures of the next seconds are part of it. */
  async look(): Promise<void> {
    if (this.#isUnderWay) return;
    this.#isUnderWay = true;
    const sinceMs = this.#clock.now() - BEFORE_MS;
    await this.#pause();
    const recent = this.#acknowledged.filter(({ atMs }) => atMs >= sinceMs);
    const locations = recent.map(({ location }) => location);
    this.#isUnderWay = false;
    const missing = await this.#missingAtLast(locations);
    if (this.#ending.signal.aborted) return;
    const { name } = this.#writes;
    if (missing === undefined) {
      this.#events.add("warning", `the ${name} acknowledged around it cannot be read back`);
    } else {
      const count = locations.length.toLocaleString("en");
      if (missing > 0) {
        this.#events.add("error", `of ${count} acknowledged ${name} ${missing} are missing`);
      } else if (locations.length > 0) {
        const text = `none of the ${count} ${name} acknowledged around it is missing`;
        this.#events.add("info", text);
      }
    }
  }

  stop(): void {
    this.#ending.abort();
  }

  #pause(): Promise<void> {
    return pause(this.#clock, AFTER_MS, [this.#ending.signal]);
  }

  /** Undefined when they cannot be read for minutes. */
  async #missingAtLast(locations: readonly string[]): Promise<number | undefined> {
    for (let attempt = 1; attempt <= MAX_ATTEMPTS && !this.#ending.signal.aborted; attempt++) {
      try {
        return await this.#missing(locations);
      } catch (error) {
        if (!(error instanceof KvError) || error.code !== "unavailable") return undefined;
        await this.#pause();
      }
    }
    return undefined;
  }

  async #missing(locations: readonly string[]): Promise<number> {
    let missing = 0;
    const left = locations.values();
    const read = async (): Promise<void> => {
      for (const at of left) if (!(await this.#writes.isThere(at))) missing++;
    };
    await Promise.all(Array.from({ length: AT_ONCE }, read));
    return missing;
  }
}
