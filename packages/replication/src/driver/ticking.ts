import type { Timer } from "@quorate/runtime";
import type { Unsubscribe } from "@quorate/transport";
import type { Admission } from "../identity/admission.ts";
import type { ReadsAndSnapshots } from "./consensus-core.ts";
import type { FailureDetector } from "./failure-detector.ts";
import type { LinearizableReads } from "./read/linearizable-reads.ts";
import type { Proposals } from "./write/proposals.ts";
import type { SharedTicker } from "./shared-ticker.ts";

const TICKS_PER_HEARTBEAT = 5;

interface Parts {
  readonly ticker: SharedTicker;
  readonly heartbeatMs: number;
  readonly failureDetector?: Pick<FailureDetector, "watch"> | undefined;
  /** Read leases rely on the followers' timers, which must then be precise. */
  readonly hasLeases: boolean;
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
 * quiescent, the timer is stopped and the failure detector watches its peers instead. A group that
 * can be quiescent is one of many, so while it has a leader it gets only one tick per heartbeat.
 */
export class Ticking {
  readonly #parts: Parts;
  #ticks = 0;
  #ticksPerHeartbeat = TICKS_PER_HEARTBEAT;
  #ticker: Timer | undefined;
  #watches: readonly Unsubscribe[] = [];

  constructor(parts: Parts) {
    this.#parts = parts;
    this.look();
  }

  /** Switches between ticking and watching. Call it after processing the core's output. */
  look(): void {
    const { failureDetector, hasLeases, engine } = this.#parts;
    const peers = failureDetector && this.#quiescentWith;
    if (!peers) {
      const isSettled = failureDetector && !hasLeases && engine.core.server.leader !== undefined;
      const ticksPerHeartbeat = isSettled ? 1 : TICKS_PER_HEARTBEAT;
      if (!this.#ticker || ticksPerHeartbeat !== this.#ticksPerHeartbeat)
        this.#start(ticksPerHeartbeat);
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

  #start(ticksPerHeartbeat: number): void {
    this.stop();
    this.#ticksPerHeartbeat = ticksPerHeartbeat;
    const { ticker, heartbeatMs } = this.#parts;
    // A timer can fire slightly early, which must not postpone a heartbeat by a whole interval.
    const minMs = ticksPerHeartbeat === 1 ? heartbeatMs : 0;
    this.#ticker = ticker.start(heartbeatMs / ticksPerHeartbeat, (elapsedMs, nowMs) =>
      this.#tick(Math.max(minMs, elapsedMs), nowMs),
    );
  }

  get #quiescentWith(): readonly string[] | undefined {
    const { engine, proposals, reads } = this.#parts;
    return proposals.size + reads.size > 0 ? undefined : engine.core.quiescentWith;
  }

  #tick(elapsedMs: number, nowMs: number): void {
    const { engine, admission, proposals, reads, onHeartbeat } = this.#parts;
    if (++this.#ticks % this.#ticksPerHeartbeat === 0) {
      admission?.ask();
      onHeartbeat();
    }
    if (admission?.isOpen !== false) engine.tick(elapsedMs);
    proposals.expire(nowMs);
    reads.tick(nowMs);
    if (this.#ticker) this.look();
  }
}
