// Validates the calls that arrive from other processes. A command that threw a TypeError while it
// was applied would stop every node, and again after each restart, so a malformed argument must be
// rejected before it reaches the log.
import { describeValue, is, type Rule } from "@quorate/runtime/options/internal";
import type { Calls } from "./broker.ts";
import * as commands from "./core/commands.ts";
import { DIGEST_BYTES } from "./core/job-ids.ts";
import { headerOf, requireBatch } from "./core/record-batch.ts";
import { QueueError, validate } from "./queue-error.ts";

type Fields = Readonly<Record<string, Rule>>;

/**
 * Nesting limit of an argument. Fields without a rule are not checked but still reach the log, and
 * a deeply nested one could overflow a replica's stack.
 */
const MAX_DEPTH = 16;
const MAX_POLL_MS = 60_000;

const TEXT = is.string;
const COUNT = is.integer({ min: 0 });
/** For a field that only the node's own Kafka handlers may set, or that only old logs have. */
const ABSENT: Rule = { expected: "absent", accepts: (value) => value === undefined };
/** Rejects only objects. The call itself checks the value, to throw a more specific code. */
const SCALAR: Rule = {
  expected: "a string, a number or a boolean",
  accepts: (value) => typeof value !== "object" || value === null,
};
const TOPIC_ID: Rule = {
  expected: "32 hexadecimal digits",
  accepts: (value) => typeof value === "string" && /^[\da-f]{32}$/.test(value),
};
/** `[attempts, dueAtMs?, delayMs?, interruptions?]`. */
const JOB_STATE: Rule = {
  expected: "a job state",
  accepts: (value) =>
    Array.isArray(value) && value.length >= 1 && value.length <= 4 && value.every(Number.isFinite),
};
const RETENTION = objectWith({ ageMs: SCALAR, bytes: SCALAR, byKey: SCALAR, tombstoneMs: SCALAR });

const SETTINGS: Fields = {
  name: SCALAR,
  partitions: SCALAR,
  maxMessageBytes: SCALAR,
  retention: is.optional(RETENTION),
  configChanges: ABSENT,
  resetsConfigs: ABSENT,
};
const LEASE: Fields = { group: TEXT, member: TEXT, key: TEXT, lease: TEXT };
const JOBS: Fields = { group: TEXT, topic: TEXT };
const WORKER: Fields = { ...JOBS, member: TEXT };
const JOIN: Fields = {
  ...WORKER,
  host: TEXT,
  life: TEXT,
  sessionMs: COUNT,
  attempts: COUNT,
  skips: is.optional(TOPIC_ID),
};
const APPEND_JOBS: Fields = {
  key: TEXT,
  batch: is.bytes,
  windowsMs: listOf(COUNT),
  digests: is.bytes,
  flags: is.optional(listOf(is.integer({ min: 0, max: 255 }))),
  longDelaysMs: is.optional(listOf(COUNT)),
  predecessors: is.optional(listOf(orNull(tupleOf(COUNT, COUNT)))),
};
const DIGEST: Rule = {
  expected: `${DIGEST_BYTES} bytes`,
  accepts: (value) => value instanceof Uint8Array && value.length === DIGEST_BYTES,
};
/** Finished, given back, or failed with `[attempts, delayMs]`. */
const JOB_RESULT = is.either(is.oneOf(null, "returned"), tupleOf(COUNT, COUNT));

/**
 * The fields of each call's argument. A command, which is a call that is written to the log, is
 * rejected from the network unless it has an entry. A read needs none.
 */
const RULES: { readonly [Name in keyof Calls]?: Fields } = {
  createTopic: { ...SETTINGS, id: TOPIC_ID },
  changeTopic: SETTINGS,
  deleteTopic: { id: TOPIC_ID },
  dropBefore: { key: TEXT, offset: is.integer({ min: -1 }) }, // -1 is the partition's end.
  advertise: { node: TEXT, host: TEXT, port: COUNT },
  newProducer: {},
  append: { key: TEXT, batch: is.bytes, transaction: ABSENT },
  appendJobs: APPEND_JOBS,
  appendLimitedJobs: { ...APPEND_JOBS, maxLags: listOf(COUNT) },
  replaceJobs: { ...APPEND_JOBS, maxLags: listOf(COUNT) },
  resolveDeadLetters: {
    request: TEXT,
    key: TEXT,
    letters: listOf(
      objectWith({
        offset: COUNT,
        retry: is.optional(objectWith({ key: TEXT, batch: is.bytes, group: is.optional(TEXT) })),
      }),
    ),
  },
  deleteGroup: { group: TEXT },
  reconcile: {
    group: TEXT,
    member: TEXT,
    epoch: is.integer({ min: -2 }), // As in Kafka: 0 joins, -1 leaves, -2 leaves temporarily.
    instance: orNull(TEXT),
    client: TEXT,
    host: TEXT,
    life: is.optional(TEXT),
    sessionMs: COUNT,
    rebalanceMs: COUNT,
    protocolType: is.oneOf("consumer"),
    assignor: orNull(TEXT),
    topics: orNull(listOf(TEXT)),
    owned: orNull(listOf(TEXT)),
    assigned: is.optional(COUNT),
    finished: ABSENT,
  },
  take: { ...LEASE, from: is.oneOf("earliest", "latest") },
  advance: {
    ...LEASE,
    offset: is.integer(),
    change: COUNT,
    jobs: ABSENT,
  },
  joinWorker: JOIN,
  joinOrderedWorker: JOIN,
  addWorkerGroup: JOBS,
  countJobs: JOBS,
  findJob: { ...JOBS, location: is.optional(tupleOf(COUNT, COUNT)), digest: is.optional(DIGEST) },
  cancelJob: { group: TEXT, key: TEXT, offset: COUNT, job: JOB_STATE, digest: is.optional(DIGEST) },
  exchangeJobs: {
    ...WORKER,
    received: COUNT,
    slots: COUNT,
    results: listOf(tupleOf(TEXT, COUNT, JOB_RESULT)),
  },
  waitForJobs: WORKER,
  removeMembers: { group: TEXT, members: listOf(TEXT) },
  buryJob: { ...WORKER, key: TEXT, offset: COUNT, batch: is.bytes },
  restoreBatches: { key: TEXT, from: COUNT, end: COUNT, batches: is.bytes },
  restorePosition: {
    group: TEXT,
    protocolType: TEXT,
    key: TEXT,
    offset: is.number(),
    metadata: TEXT,
    jobs: mapOf(COUNT, JOB_STATE),
    ahead: is.optional(objectWith({ offset: COUNT, deferred: COUNT })),
    cancelled: is.optional(listOf(tupleOf(COUNT, is.boolean))),
    jobsOf: is.optional(TEXT),
    firstOffset: is.optional(COUNT),
    isOrdered: is.optional(is.boolean),
  },
  restoreReplaced: { key: TEXT, ranges: listOf(tupleOf(COUNT, COUNT, COUNT)) },
  restoreJobIds: {
    key: TEXT,
    ids: listOf(tupleOf(DIGEST, is.integer({ min: 0, max: 2 ** 48 - 1 }), is.number(), is.boolean)),
  },
  finishRestore: {
    topics: listOf(
      objectWith({
        id: TOPIC_ID,
        name: TEXT,
        retention: RETENTION,
        kafkaConfigs: is.optional(mapOf(TEXT, TEXT)),
      }),
    ),
  },
  fetch: {
    key: TEXT,
    offset: is.integer(),
    maxBytes: COUNT,
    waitMs: is.number({ min: 0, max: MAX_POLL_MS }),
    watch: is.optional(
      objectWith({
        waitMs: is.number({ min: 0, max: MAX_POLL_MS }),
        cursor: is.optional(objectWith({ tracker: TEXT, sequence: COUNT })),
      }),
    ),
  },
  findTime: { key: TEXT, timeMs: is.number() },
  fetchBackup: { token: TEXT },
  readBackup: { key: TEXT, offset: COUNT, end: COUNT },
  resolvedDeadLetters: { key: TEXT },
  topic: { name: SCALAR },
  lag: { name: SCALAR },
};

/**
 * Checks a decoded request, and returns its name and argument. The argument is typed `never`, so
 * that it can be passed to the handler of any call.
 *
 * @throws {QueueError} `invalid-option`, or `corrupt` for a malformed record batch.
 */
export function parseCall(request: unknown): readonly [name: keyof Calls, argument: never] {
  const [name, argument] = Array.isArray(request) ? (request as unknown[]) : [];
  if (typeof name !== "string" || !isPlainObject(argument))
    throw new QueueError("invalid-option", "a call must consist of a name and an object");
  const rules = Object.hasOwn(RULES, name) ? RULES[name as keyof Calls] : undefined;
  if (!rules && Object.hasOwn(commands, name))
    throw new QueueError("invalid-option", `clients cannot send ${describeValue(name)}`);
  for (const [field, rule] of Object.entries(rules ?? {}))
    validate.argument(`${name}.${field}`, argument[field], rule);
  if (!isShallow(argument, MAX_DEPTH))
    throw new QueueError("invalid-option", `the argument of a call is nested too deeply`);
  // `buryJob` appends a dead letter.
  if (name === "append" || name === "buryJob") {
    const batch = argument["batch"] as Buffer;
    requireBatch(batch);
    if (name !== "append" && headerOf(batch).span !== 1)
      throw new QueueError("corrupt", "a dead letter must be a batch of one record");
  }
  return [name as keyof Calls, argument as never];
}

function isPlainObject(value: unknown): value is Record<string, unknown> {
  return Object.prototype.toString.call(value) === "[object Object]";
}

function isShallow(value: unknown, depth: number): boolean {
  if (typeof value !== "object" || value === null || value instanceof Uint8Array) return true;
  if (depth === 0) return false;
  const children: unknown[] = value instanceof Map ? [...value] : Object.values(value);
  return children.every((child) => isShallow(child, depth - 1));
}

function orNull(rule: Rule): Rule {
  return { ...rule, accepts: (value) => value === null || rule.accepts(value) };
}

function listOf(item: Rule): Rule {
  return {
    expected: `an array in which each item is ${item.expected}`,
    accepts: (value) => Array.isArray(value) && value.every((each) => item.accepts(each)),
  };
}

function tupleOf(...items: readonly Rule[]): Rule {
  return {
    expected: `an array of ${items.map(({ expected }) => expected).join(", then ")}`,
    accepts: (value) => Array.isArray(value) && items.every((item, at) => item.accepts(value[at])),
  };
}

function mapOf(key: Rule, item: Rule): Rule {
  const entries = listOf(tupleOf(key, item));
  return {
    expected: `a map from ${key.expected} to ${item.expected}`,
    accepts: (value) => value instanceof Map && entries.accepts([...value]),
  };
}

function objectWith(fields: Fields): Rule {
  const rules = Object.entries(fields);
  return {
    expected: `an object with a valid ${Object.keys(fields).join(", ")}`,
    accepts: (value) =>
      isPlainObject(value) && rules.every(([name, rule]) => rule.accepts(value[name])),
  };
}
