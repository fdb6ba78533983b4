import { createHash } from "node:crypto";
import type { World } from "./event-loop.ts";

export const SITUATIONS = [
  "a stop delivered a backlog of over a second",
  "a stop was unconfirmed",
  "a request outlasted its timeoutMs",
  "a queue or table was full",
  "a socket was paused",
  "a silent peer was found",
  "a duplicate was refused",
  "a stream was completed",
  "a stream was delivered by a stop",
  "a listener stopped its node",
  "a draining node rejected a call",
  "a drain was cut",
] as const;

/** What happened in one run, and the first check that failed. */
export class RunLog {
  readonly lines: string[] = [];
  readonly coverage: Record<string, number> = {};
  failure: string | undefined;
  operations = 0;
  readonly #world: World;

  constructor(world: World) {
    this.#world = world;
  }

  get hash(): string {
    const summary = [this.#world.events, this.operations, ...this.lines].join("\n");
    return createHash("sha256").update(summary).digest("hex").slice(0, 16);
  }

  note(line: string): void {
    this.lines.push(`${this.#world.nowMs.toFixed(1)} ${line}`);
  }

  reach(situation: (typeof SITUATIONS)[number]): void {
    this.coverage[situation] = (this.coverage[situation] ?? 0) + 1;
  }

  /** Does not throw, because the transport catches the errors of handlers. */
  check(holds: boolean, failure: string): void {
    if (holds || this.failure !== undefined) return;
    this.failure = failure;
    this.note(failure);
  }
}
