/** The size of a node's state, and the quota that it must stay within. */
import { totalmem } from "node:os";
import { getHeapStatistics } from "node:v8";
import { type Clock, type Random, systemRandom } from "@quorate/runtime";
import { emitWarning } from "@quorate/runtime/internal";
import { Allowance, describeUse, type Quota } from "../actions/allowance.ts";
import type { Replica } from "../replica/replica.ts";
import { measureInSlices } from "../state/in-slices.ts";
import { Size, sizeOfState } from "../state/state-size.ts";

interface Parts {
  readonly replica: Replica;
  readonly address: string;
  /** The option. */
  readonly quotaBytes: number | undefined;
  readonly quotasOfPeers: () => Iterable<[member: string, bytes: number]>;
  readonly clock: Clock;
  readonly random: Random;
}

const MIB = 2 ** 20;
/** V8's heap limit includes up to this much for young objects, which a state cannot use. */
const YOUNG_BYTES = 96 * MIB;
/** The heap of a node without a state. */
const BASE_BYTES = 24 * MIB;
/** A migration holds the state twice, and needs room for its own objects and for numbering all. */
const HEAP_PER_STATE = 4;
/** The fraction of the quota from which the size is reported as a problem. */
const NEARLY_FULL = 0.8;
const WARNING_INTERVAL_MS = 3_600_000;
/** The pause after a scan is its size divided by this. It takes about 5% or 0.1% of the time. */
const SCANNED_BYTES_PER_MS = { nearlyFull: 20_000, otherwise: 400 };

/** The running nodes of this thread, which share its heap. */
const neighbors = new Set<StateQuota>();

/** Bun has no heap limit, and reports a multiple of its present use. It gets about that of Node.js. */
function heapLimitBytes(): number {
  if (process.versions["bun"] === undefined) return getHeapStatistics().heap_size_limit;
  const memoryBytes = Math.min(process.constrainedMemory() || Infinity, totalmem());
  return Math.min(memoryBytes / 2, 4_096 * MIB);
}

/** Returns how many bytes of state fit in a heap with this limit. */
function quotaOfHeap(limitBytes: number): number {
  const oldBytes = Math.max(limitBytes - YOUNG_BYTES, limitBytes / 4);
  return Math.floor(Math.max(oldBytes - BASE_BYTES, oldBytes / 2) / HEAP_PER_STATE);
}

export class StateQuota {
  readonly #parts: Parts;
  readonly #heapQuotaBytes: number;
  #nextWarningMs = 0;
  #scannedAtMs = -Infinity;
  #isScanning = false;

  constructor(parts: Parts) {
    this.#parts = parts;
    // A simulated node must not depend on its process, and may never be stopped.
    const isSimulated = parts.random !== systemRandom;
    this.#heapQuotaBytes = isSimulated ? 1_024 * MIB : quotaOfHeap(heapLimitBytes());
    if (!isSimulated) neighbors.add(this);
  }

  /** The size of the state, its timers and its idempotency keys. */
  get usedBytes(): number {
    return this.#used().bytes;
  }

  /** This node's own quota, which it reports to the other members. */
  get ownBytes(): number {
    if (this.#parts.quotaBytes !== undefined) return this.#parts.quotaBytes;
    let bytes = this.#heapQuotaBytes;
    if (neighbors.has(this))
      for (const other of neighbors) if (other !== this) bytes -= other.usedBytes;
    return Math.max(0, bytes);
  }

  /** Each member holds the whole state, so the lowest quota applies. */
  get lowest(): Quota {
    let lowest = { member: this.#parts.address, bytes: this.ownBytes };
    for (const [member, bytes] of this.#parts.quotasOfPeers())
      if (bytes < lowest.bytes) lowest = { member, bytes };
    return lowest;
  }

  /** Call it before a round changes anything. */
  allowance(): Allowance {
    return new Allowance(this.#used(), this.lowest);
  }

  explain(): string[] {
    const { usedBytes, lowest } = this;
    if (usedBytes < NEARLY_FULL * lowest.bytes) return [];
    return [`calls cannot grow the state beyond its quota: ${describeUse(usedBytes, lowest)}`];
  }

  /** Call this periodically. */
  step(): void {
    const { replica, clock } = this.#parts;
    const [problem] = this.explain();
    if (problem && clock.now() >= this.#nextWarningMs) {
      this.#nextWarningMs = clock.now() + WARNING_INTERVAL_MS;
      emitWarning("QUORATE_STATE_QUOTA", problem);
    }
    const { needsScan, bytes } = sizeOfState(replica.state);
    const pauseMs = bytes / SCANNED_BYTES_PER_MS[problem ? "nearlyFull" : "otherwise"];
    if (needsScan && !this.#isScanning && clock.now() >= this.#scannedAtMs + pauseMs)
      void this.#scan();
  }

  stop(): void {
    neighbors.delete(this);
  }

  /** Takes removed objects that refer to each other out of the size. Calls continue meanwhile. */
  async #scan(): Promise<void> {
    const { replica, clock } = this.#parts;
    const { state, frozen, release } = replica.freezeState();
    this.#isScanning = true;
    await measureInSlices(clock, state, frozen).finally(release);
    this.#isScanning = false;
    this.#scannedAtMs = clock.now();
  }

  #used(): Size {
    const { state, timers, keys } = this.#parts.replica;
    const used = new Size().add(sizeOfState(state)).add(timers.used);
    used.bytes += keys.bytes;
    return used;
  }
}
