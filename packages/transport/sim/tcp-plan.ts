import { integerBetween, pick, type Random, shuffled } from "@quorate/runtime";
import type { SessionLimits } from "../src/session/session-context.ts";
import type { LinkOptions } from "./kernel-socket.ts";

export const NAMES: readonly string[] = ["a", "b", "c"];
export const PLAN_MS = 20_000;
/** The longest call of a listener. */
export const MAX_WORK_MS = 60;
const KIB = 1_024;
const MIB = 1_024 * KIB;

const STEPS = [
  "messages",
  "requests",
  "stream",
  "unread stream",
  "protocols",
  "script",
  "stop",
  "kill",
  "power loss",
  "reset",
  "duplicate",
] as const;

/** `count` payloads of `bytes` each, for which the receiver takes `workMs` each. */
export interface Burst {
  readonly count: number;
  readonly bytes: number;
  readonly workMs: number;
}

export interface Step extends Burst {
  readonly number: number;
  readonly atMs: number;
  readonly kind: (typeof STEPS)[number];
  readonly from: string;
  readonly to: string;
  /** How long a node is down. */
  readonly pauseMs: number;
}

export interface Plan {
  readonly link: LinkOptions;
  readonly options: SessionLimits & {
    readonly keepAliveMs: number;
    readonly flushTimeoutMs?: number;
  };
  readonly maxReadAheadBytes: number;
  /** The nodes that listen. Any other is a client. */
  readonly servers: readonly string[];
  /** The interval of small requests between all nodes. Their traffic hides some faults. */
  readonly pollIntervalMs: number;
  readonly steps: readonly Step[];
}

/** Each run uses only some kinds of step, so that one kind does not always hide another. */
export function generatePlan(random: Random): Plan {
  // Scripts that exit before a slow listener on the same machine is done need many choices to agree.
  const isHasty = random.next() < 0.1;
  const link = {
    bytesPerMs: isHasty ? 1_000_000 : pick(random, [100, 1_000, 1_000_000]),
    delayMs: pick(random, [0.01, 0.01, 2, 30]),
    bufferBytes: isHasty ? 4 * MIB : pick(random, [16 * KIB, 256 * KIB, 4 * MIB]),
    readsAfterReset: random.next() < 0.5,
  };
  const maxMessageBytes = pick(random, [4 * KIB, 512 * KIB, 4 * MIB]);
  const options = {
    maxMessageBytes,
    maxQueuedBytesPerPeer: pick(random, [1, 4, 16]) * maxMessageBytes,
    maxRequestsInFlightPerPeer: pick(random, [8, 1_000, 1_000]),
    maxStreamsPerPeer: pick(random, [2, 256]),
    streamWindowBytes: pick(random, [4 * KIB, 64 * KIB, MIB]),
    keepAliveMs: pick(random, [1_000, 5_000]),
    ...(random.next() < 0.3 && { flushTimeoutMs: pick(random, [0, 1_000, 1_000, 60_000]) }),
    ...(isHasty && { flushTimeoutMs: 1_000 }),
  };
  const kinds = shuffled(random, STEPS).slice(0, integerBetween(random, 2, 7));
  const steps = Array.from({ length: integerBetween(random, 2, 9) }, (_, number): Step => {
    const [from, to] = shuffled(random, NAMES) as [string, string];
    const maxBytes = Math.min(3 * MIB, 5_000 * link.bytesPerMs);
    const size = pick(random, [4, 30, 1_000, 30_000, maxBytes]) * (0.5 + random.next());
    const bytes = Math.min(maxMessageBytes, Math.max(4, Math.round(size)));
    return {
      number,
      atMs: integerBetween(random, 500, pick(random, [3_000, PLAN_MS])),
      kind: isHasty && number === 0 ? "script" : pick(random, kinds),
      from,
      to,
      count: Math.min(pick(random, [1, 20, 120, 600]), Math.ceil(maxBytes / bytes)),
      bytes,
      workMs: pick(random, [0, 0, 2, 10, MAX_WORK_MS]),
      pauseMs: pick(random, [0, 0, 500, 20_000]),
    };
  });
  return {
    link,
    options,
    maxReadAheadBytes: isHasty ? 32 * MIB : pick(random, [128 * KIB, 32 * MIB]),
    servers: NAMES.slice(0, integerBetween(random, 2, 3)),
    pollIntervalMs: pick(random, [700, PLAN_MS]),
    steps,
  };
}
