import type { Socket } from "node:net";
import type { Clock } from "@quorate/runtime";

/** The longest time for which established connections wait, plus one iteration of the loop. */
const MAX_PRIORITY_MS = 50;

/**
 * Postpones the input of established connections while new ones arrive. Node.js accepts one
 * connection per iteration of its event loop, so the listen queue drains only while those are short.
 */
export class AcceptPriority {
  readonly #clock: Clock;
  readonly #paused: Socket[] = [];
  #untilMs: number | undefined;
  #hasAccepted = false;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  accepted(): void {
    this.#hasAccepted = true;
    if (this.#untilMs !== undefined) return;
    this.#untilMs = Infinity;
    setImmediate(() => this.#endIteration());
  }

  /** Returns true if the socket will emit this chunk again later. */
  postpones(socket: Socket, chunk: Uint8Array): boolean {
    if (this.#untilMs === undefined) return false;
    socket.pause().unshift(chunk);
    this.#paused.push(socket);
    return true;
  }

  #endIteration(): void {
    const nowMs = this.#clock.now();
    this.#untilMs = Math.min(this.#untilMs!, nowMs + MAX_PRIORITY_MS);
    if (this.#hasAccepted && nowMs < this.#untilMs) {
      this.#hasAccepted = false;
      setImmediate(() => this.#endIteration());
      return;
    }
    this.#untilMs = undefined;
    for (const socket of this.#paused.splice(0)) socket.resume();
  }
}
