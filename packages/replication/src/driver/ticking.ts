import type { Clock, Timer } from "@quorate/runtime";
import type { Unsubscribe } from "@quorate/transport";
import type { Admission } from "../identity/admission.ts";
import type { ReadsAndSnapshots } from "./consensus-core.ts";
import type { FailureDetector } from "./failure-detector.ts";
import type { LinearizableReads } from "./read/linearizable-reads.ts";
import type { Proposals } from "./write/proposals.ts";
import { startTicking } from "./start-ticking.ts";

const TICKS_PER_HEARTBEAT = 5;

interface Parts {
  readonly clock: Clock;
  readonly heartbeatMs: number;
  readonly failureDetector?: Pick<FailureDetector, "watch"> | undefined;
  readonly engine: {
    readonly core: ReadsAndSnapshots;
    tick(elapsedMs: number): void;
    input<T>(give: (core: ReadsAndSnapshots) => T): T | undefined;
  };
  readonly admission: Admission | undefined;
  readonly proposals: Proposals;
  readonly reads: LinearizableReads;
  /** Called once per heartbeat interval, unless the core is quiescent. */
  readonly onHeartbeat: () => void;
}

/**
 * Delivers ticks to a node's core, and expires its waiting proposals and reads. While the core is
 * quiescent, the timer is stopped and the failure detector watches its peers instead.
 */
export class Ticking {
  readonly #parts: Parts;
  #ticks = 0;
  #ticker: Timer | undefined;
  #watches: readonly Unsubscribe[] = [];

  constructor(parts: Parts) {
    this.#parts = parts;
    this.look();
  }

  /** Switches between ticking and watching. Call it after processing the core's output. */
  look(): void {
    const { clock, heartbeatMs, failureDetector, engine } = this.#parts;
    const peers = failureDetector && this.#quiescentWith;
    if (!peers) {
      if (this.#ticker) return;
      this.stop();
      const stepMs = heartbeatMs / TICKS_PER_HEARTBEAT;
      this.#ticker = startTicking(clock, stepMs, (elapsedMs, nowMs) =>
        this.#tick(elapsedMs, nowMs),
      );
    } else if (this.#ticker) {
      this.stop();
      const wake = (silentMs: number): void => engine.input((core) => core.wake?.(silentMs));
      this.#watches = peers.map((peer) => failureDetector.watch(peer, wake));
    }
  }

  stop(): void {
    this.#ticker?.cancel();
    this.#ticker = undefined;
    for (const unwatch of this.#watches) unwatch();
    this.#watches = [];
  }

  get #quiescentWith(): readonly string[] | undefined {
    const { engine, proposals, reads } = this.#parts;
    return proposals.size + reads.size > 0 ? undefined : engine.core.quiescentWith;
  }

  #tick(elapsedMs: number, nowMs: number): void {
    const { engine, admission, proposals, reads, onHeartbeat } = this.#parts;
    if (++this.#ticks % TICKS_PER_HEARTBEAT === 0) {
      admission?.ask();
      onHeartbeat();
    }
    if (admission?.isOpen !== false) engine.tick(elapsedMs);
    proposals.expire(nowMs);
    reads.tick(nowMs);
    if (this.#ticker) this.look();
  }
}
