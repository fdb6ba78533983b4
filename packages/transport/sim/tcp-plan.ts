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
  "failed reply",
] as const;
const STOPS = [
  "script",
  "stop",
  "stop under load",
  "stop behind responses",
  "stop in a listener",
  "last upload",
] as const;
const FAULTS = [
  "kill",
  "power loss",
  "reset",
  "quiet reset",
  "churn",
  "stall",
  "long stall",
  "stall before a power loss",
] as const;
const STEPS = [...TRAFFIC, "protocols", "duplicate", ...STOPS, ...FAULTS] as const;
/** A fault is most telling just after traffic between the same nodes. */
const FOLLOWS_TRAFFIC = new Set<string>([...STOPS, ...FAULTS]);

/** When the work on a payload is done. A `late` handler first waits for a timer. */
const CONSUMERS = ["at once", "at once", "at once", "after an await", "late"] as const;

/** `count` payloads of `bytes` each, for which the receiver takes `workMs` each. */
export interface Burst {
  readonly count: number;
  readonly bytes: number;
  readonly workMs: number;
  readonly consumer: (typeof CONSUMERS)[number];
  /** The size of a response, if it is not an echo. */
  readonly responseBytes?: number;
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

/** Conditions that are fixed together, because a situation needs many choices to agree. */
interface Theme {
  readonly link?: Partial<LinkOptions>;
  readonly options?: Partial<Plan["options"]>;
  readonly maxReadAheadBytes?: number;
  readonly isGentle?: true;
  /** Replaces the stops and faults. */
  readonly kinds?: readonly Step["kind"][];
  readonly firstStep?: Partial<Step>;
}

const GENTLE = { flushTimeoutMs: 200_000, drainTimeoutMs: 200_000 };
const BACKLOG = { count: 100, bytes: 4 * KIB, workMs: MAX_WORK_MS, consumer: "at once" } as const;

const THEMES: readonly Theme[] = [
  { isGentle: true, options: GENTLE },
  { isGentle: true, options: GENTLE },
  // A script exits before a slow listener on the same machine is done.
  {
    link: { bytesPerMs: 1_000_000, bufferBytes: 4 * MIB, closesAtFin: false },
    options: { maxMessageBytes: 512 * KIB, flushTimeoutMs: 1_000, drainTimeoutMs: 0 },
    maxReadAheadBytes: 32 * MIB,
    firstStep: { kind: "script", ...BACKLOG, bytes: 60 * KIB },
  },
  {
    isGentle: true,
    link: { bytesPerMs: 100, bufferBytes: 16 * KIB },
    options: { ...GENTLE, maxMessageBytes: 4 * KIB },
    firstStep: { kind: "stop behind responses" },
  },
  {
    options: { drainTimeoutMs: 300 },
    firstStep: { kind: "stop under load", consumer: "late", workMs: 0 },
  },
  {
    options: { drainTimeoutMs: 0 },
    firstStep: { kind: "stop in a listener", count: 12, bytes: 4, workMs: 0 },
  },
  { link: { bytesPerMs: 100, delayMs: 0.01, closesAtFin: true }, kinds: ["script"] },
  {
    link: { delayMs: 30 },
    options: { keepAliveMs: 1_000 },
    kinds: ["stall", "stall before a power loss", "quiet reset", "power loss"],
  },
  {
    link: { bytesPerMs: 1_000_000 },
    options: { maxMessageBytes: 512 * KIB, maxRequestsInFlightPerPeer: 1_000 },
    firstStep: {
      kind: "requests",
      count: 600,
      bytes: 4,
      workMs: MAX_LATE_WORK_MS,
      consumer: "after an await",
    },
  },
  {
    link: { bytesPerMs: 100, bufferBytes: 16 * KIB },
    options: {
      maxMessageBytes: 4 * KIB,
      maxQueuedBytesPerPeer: 64 * KIB,
      maxRequestsInFlightPerPeer: 1_000,
      drainTimeoutMs: 900,
    },
    firstStep: { kind: "stop behind responses", consumer: "late" },
  },
  { kinds: ["duplicate"], firstStep: { kind: "duplicate", ...BACKLOG } },
];

export function generatePlan(random: Random): Plan {
  const theme = random.next() < 0.5 ? pick(random, THEMES) : {};
  const { isGentle = false } = theme;
  const link = {
    bytesPerMs: pick(random, [100, 1_000, 1_000_000]),
    delayMs: pick(random, [0.01, 0.01, 2, 30]),
    bufferBytes: pick(random, [16 * KIB, 256 * KIB, 4 * MIB]),
    readsAfterReset: random.next() < 0.5,
    closesAtFin: random.next() < 0.3,
    ...theme.link,
  };
  const maxMessageBytes =
    theme.options?.maxMessageBytes ?? pick(random, [4 * KIB, 512 * KIB, 4 * MIB]);
  const options = {
    maxMessageBytes,
    // The rejections of a whole burst must fit, or its sender is disconnected.
    maxQueuedBytesPerPeer: (isGentle ? 16 : pick(random, [1, 4, 16])) * maxMessageBytes,
    maxRequestsInFlightPerPeer: pick(random, [8, 1_000, 1_000]),
    maxStreamsPerPeer: pick(random, [2, 256]),
    streamWindowBytes: pick(random, [4 * KIB, 64 * KIB, MIB]),
    keepAliveMs: pick(random, [1_000, 5_000]),
    maxHandshakes: 16,
    ...(random.next() < 0.3 && { flushTimeoutMs: pick(random, [0, 1_000, 1_000, 60_000]) }),
    ...(random.next() < 0.75 && { drainTimeoutMs: pick(random, [0, 0, 0, 300, 2_000]) }),
    ...theme.options,
  };
  return {
    link,
    options,
    isGentle,
    isUneven: random.next() < 0.1,
    maxReadAheadBytes: theme.maxReadAheadBytes ?? pick(random, [16 * KIB, 128 * KIB, 32 * MIB]),
    servers: NAMES.slice(0, integerBetween(random, 2, 3)),
    pollIntervalMs: pick(random, [700, PLAN_MS]),
    steps: generateSteps(random, theme, link, maxMessageBytes),
  };
}

/** Each run uses only some kinds of step, so that one kind does not always hide another. */
function generateSteps(
  random: Random,
  theme: Theme,
  link: LinkOptions,
  maxMessageBytes: number,
): Step[] {
  const some = <Kind>(all: readonly Kind[], min: number, max: number): Kind[] =>
    shuffled(random, all).slice(0, integerBetween(random, min, max));
  const kinds = [
    ...some(TRAFFIC, 1, 4),
    ...(theme.kinds ?? (theme.isGentle ? some(STOPS, 2, 3) : some(STEPS, 2, 6))),
  ];
  const steps: Step[] = [];
  for (let number = 0, length = integerBetween(random, 3, 12); number < length; number++) {
    const kind = pick(random, kinds);
    const cause = FOLLOWS_TRAFFIC.has(kind) && random.next() < 0.6 ? steps.at(-1) : undefined;
    const [from, to] = shuffled(random, cause ? [cause.from, cause.to] : NAMES) as [string, string];
    const consumer = pick(random, CONSUMERS);
    const workMs = pick(random, [0, 0, 2, 10, MAX_WORK_MS]);
    const maxBytes = Math.min(3 * MIB, 5_000 * link.bytesPerMs);
    const size = pick(random, [4, 30, 1_000, 30_000, maxBytes]) * (0.5 + random.next());
    const bytes = Math.min(maxMessageBytes, Math.max(4, Math.round(size)));
    const atMs = cause
      ? Math.min(PLAN_MS, cause.atMs + integerBetween(random, 0, pick(random, [70, 700, 5_000])))
      : integerBetween(random, 500, pick(random, [3_000, PLAN_MS]));
    steps.push({
      number,
      atMs,
      kind,
      from,
      to,
      count: Math.min(pick(random, [1, 3, 20, 120, 600]), Math.ceil(maxBytes / bytes)),
      bytes,
      workMs: consumer === "at once" ? workMs : Math.min(workMs, MAX_LATE_WORK_MS),
      consumer,
      pauseMs: pick(random, [0, 0, 500, 20_000]),
      ...(number === 0 && theme.firstStep && { atMs: 400, ...theme.firstStep }),
    });
  }
  return steps.map((step) => (isSurprise(step, steps) ? { ...step, workMs: 0 } : step));
}

/** Work after an `await` that directly follows many quick frames is measured only after as many. */
function isSurprise(step: Step, steps: readonly Step[]): boolean {
  const isBulk = ({ kind, count }: Step): boolean =>
    count > 20 || /protocols|rows|responses/.test(kind);
  const sharesNode = ({ from, to }: Step): boolean => [from, to].includes(step.to);
  const precedes = (other: Step): boolean => other !== step && other.atMs <= step.atMs + 100;
  if (step.consumer === "at once" || step.kind === "rows") return false;
  return steps.some((other) => precedes(other) && sharesNode(other) && isBulk(other));
}

/** Whether a step can end a connection. */
export function isDisruptive({ kind }: Step): boolean {
  return FOLLOWS_TRAFFIC.has(kind);
}
