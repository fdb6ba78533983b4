import { integerBetween, pick, type Random, shuffled } from "@quorate/runtime";
import type { SessionLimits } from "../src/session/session-context.ts";
import type { LinkOptions } from "./kernel-socket.ts";

export const NAMES: readonly string[] = ["a", "b", "c"];
export const PLAN_MS = 20_000;
/** The longest call of a listener. */
export const MAX_WORK_MS = 60;
/** The longest work after an `await`, which the transport can measure only for several frames. */
export const MAX_LATE_WORK_MS = 5;
const KIB = 1_024;
const MIB = 1_024 * KIB;

const TRAFFIC = [
  "messages",
  "notes",
  "crowd",
  "requests",
  "stream",
  "small chunks",
  "rows",
  "upload",
  "subscription",
] as const;
const STOPS = ["script", "stop", "stop under load", "stop in a listener", "last upload"] as const;
const FAULTS = ["kill", "power loss", "reset", "churn", "stall", "long stall"] as const;
const STEPS = [...TRAFFIC, "protocols", "duplicate", ...STOPS, ...FAULTS] as const;
/** A fault is most telling just after traffic between the same nodes. */
const FOLLOWS_TRAFFIC = new Set<string>([...STOPS, ...FAULTS]);

/** When the work on a payload is done. A `late` handler first waits for a timer. */
const CONSUMERS = [
  "at once",
  "at once",
  "at once",
  "after an await",
  "in the caller",
  "late",
] as const;

/** `count` payloads of `bytes` each, for which the receiver takes `workMs` each. */
export interface Burst {
  readonly count: number;
  readonly bytes: number;
  readonly workMs: number;
  readonly consumer: (typeof CONSUMERS)[number];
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
    readonly maxHandshakes: number;
    readonly flushTimeoutMs?: number;
    readonly drainTimeoutMs?: number;
  };
  /** Whether nodes only stop, and drain for as long as they need. No call may then be harmed. */
  readonly isGentle: boolean;
  /** Whether `c` allows larger messages than its peers, and sends one while it dials. */
  readonly isUneven: boolean;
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
  const isGentle = !isHasty && random.next() < 0.25;
  const link = {
    bytesPerMs: isHasty ? 1_000_000 : pick(random, [100, 1_000, 1_000_000]),
    delayMs: pick(random, [0.01, 0.01, 2, 30]),
    bufferBytes: isHasty ? 4 * MIB : pick(random, [16 * KIB, 256 * KIB, 4 * MIB]),
    readsAfterReset: random.next() < 0.5,
    closesAtFin: !isHasty && random.next() < 0.3,
  };
  const maxMessageBytes = pick(random, [4 * KIB, 512 * KIB, 4 * MIB]);
  const options = {
    maxMessageBytes,
    // The rejections of a whole burst must fit, or its sender is disconnected.
    maxQueuedBytesPerPeer: (isGentle ? 16 : pick(random, [1, 4, 16])) * maxMessageBytes,
    maxRequestsInFlightPerPeer: pick(random, [8, 1_000, 1_000]),
    maxStreamsPerPeer: pick(random, [2, 256]),
    streamWindowBytes: pick(random, [4 * KIB, 64 * KIB, MIB]),
    keepAliveMs: pick(random, [1_000, 5_000]),
    maxHandshakes: 16,
    ...stopOptions(random, isHasty, isGentle),
  };
  const some = <Kind>(all: readonly Kind[], min: number, max: number): Kind[] =>
    shuffled(random, all).slice(0, integerBetween(random, min, max));
  const kinds = isGentle
    ? [...some(TRAFFIC, 2, 4), ...some(STOPS, 2, 3)]
    : [...some(TRAFFIC, 1, 3), ...some(STEPS, 2, 6)];
  let previous: Step | undefined;
  const steps = Array.from({ length: integerBetween(random, 3, 12) }, (_, number): Step => {
    const kind = isHasty && number === 0 ? "script" : pick(random, kinds);
    const cause = FOLLOWS_TRAFFIC.has(kind) && random.next() < 0.6 ? previous : undefined;
    const [from, to] = shuffled(random, cause ? [cause.from, cause.to] : NAMES) as [string, string];
    const consumer = pick(random, CONSUMERS);
    const workMs = pick(random, [0, 0, 2, 10, MAX_WORK_MS]);
    const maxBytes = Math.min(3 * MIB, 5_000 * link.bytesPerMs);
    const size = pick(random, [4, 30, 1_000, 30_000, maxBytes]) * (0.5 + random.next());
    const bytes = Math.min(maxMessageBytes, Math.max(4, Math.round(size)));
    const atMs = cause
      ? Math.min(PLAN_MS, cause.atMs + integerBetween(random, 0, pick(random, [70, 700, 5_000])))
      : integerBetween(random, 500, pick(random, [3_000, PLAN_MS]));
    previous = {
      number,
      atMs,
      kind,
      from,
      to,
      count: Math.min(pick(random, [1, 20, 120, 600]), Math.ceil(maxBytes / bytes)),
      bytes,
      workMs: consumer === "at once" ? workMs : Math.min(workMs, MAX_LATE_WORK_MS),
      consumer,
      pauseMs: pick(random, [0, 0, 500, 20_000]),
    };
    return previous;
  });
  return {
    link,
    options,
    isGentle,
    isUneven: random.next() < 0.1,
    maxReadAheadBytes: isHasty ? 32 * MIB : pick(random, [16 * KIB, 128 * KIB, 32 * MIB]),
    servers: NAMES.slice(0, integerBetween(random, 2, 3)),
    pollIntervalMs: pick(random, [700, PLAN_MS]),
    steps,
  };
}

function stopOptions(
  random: Random,
  isHasty: boolean,
  isGentle: boolean,
): Pick<Plan["options"], "flushTimeoutMs" | "drainTimeoutMs"> {
  if (isHasty) return { flushTimeoutMs: 1_000 };
  if (isGentle) return { flushTimeoutMs: 200_000, drainTimeoutMs: 200_000 };
  return {
    ...(random.next() < 0.3 && { flushTimeoutMs: pick(random, [0, 1_000, 1_000, 60_000]) }),
    ...(random.next() < 0.25 && { drainTimeoutMs: pick(random, [300, 2_000]) }),
  };
}

/** Whether a step can end a connection. */
export function isDisruptive({ kind }: Step): boolean {
  return FOLLOWS_TRAFFIC.has(kind);
}
