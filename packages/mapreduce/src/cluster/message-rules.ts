/**
 * Rules for the JSON that is read from the network or a journal. Unknown fields are ignored, so
 * that a later version can add some.
 */
import { is, type Rule } from "@quorate/runtime/options/internal";

type Fields = Readonly<Record<string, Rule>>;

const OBJECT = is.object();
const COUNT = is.integer({ min: 0 });
const NUMBER = is.number();

function shape(expected: string, fields: Fields): Rule {
  const entries = Object.entries(fields);
  return {
    expected,
    accepts: (value) =>
      OBJECT.accepts(value) &&
      entries.every(([name, rule]) => rule.accepts(Reflect.get(value as object, name))),
  };
}

/** A union of objects that are distinguished by `kind`. */
function union(expected: string, kinds: Readonly<Record<string, Fields>>): Rule {
  const members = Object.entries(kinds).map(([kind, fields]) =>
    shape(kind, { kind: is.oneOf(kind), ...fields }),
  );
  return { ...is.either(...members), expected };
}

function list({ accepts }: Rule): Rule {
  return { expected: "an array", accepts: (value) => Array.isArray(value) && value.every(accepts) };
}

const TASK = { kind: is.oneOf("map", "reduce"), task: COUNT };
const ATTEMPT = shape("an attempt ID", { ...TASK, attempt: COUNT });
const ATTEMPTS = list(ATTEMPT);
const ERROR = shape("an error", {
  code: is.string,
  message: is.string,
  place: is.optional(OBJECT),
});
const COUNTERS: Rule = {
  expected: "counters",
  accepts: (value) => OBJECT.accepts(value) && Object.values(value as object).every(NUMBER.accepts),
};
const STATISTICS = {
  recordsIn: NUMBER,
  recordsOut: NUMBER,
  bytesIn: NUMBER,
  bytesOut: NUMBER,
  spills: NUMBER,
  skipped: NUMBER,
};
const REPORT = shape("a task report", {
  counters: COUNTERS,
  ...STATISTICS,
  badRecords: is.optional(list(OBJECT)),
  absentColumns: is.optional(list(is.string)),
  mistake: is.optional(is.string),
  openLines: is.optional(list(OBJECT)),
});
const SEGMENTS = list(
  shape("a segment", {
    partition: COUNT,
    bytes: COUNT,
    records: COUNT,
    blockBytes: COUNT,
    crc32: COUNT,
  }),
);
const PLANNED_SPLIT = {
  source: COUNT,
  split: shape("a split", { hosts: is.optional(list(is.string)) }),
};
const RANGES = is.optional(list(is.string));
const RUN_ID = is.optional(is.string);
const JOB_STEP = { job: is.string, step: COUNT };
const JOINING = { host: is.string, slots: is.integer({ min: 1 }), holds: is.optional(ATTEMPTS) };
const ENDED = {
  "attempt-finished": { attempt: ATTEMPT, report: REPORT, tookMs: NUMBER },
  "attempt-failed": { attempt: ATTEMPT, error: ERROR, retry: is.boolean },
  "fetch-failed": { attempt: ATTEMPT, maps: ATTEMPTS },
};

export const TASK_RESULT: Rule = shape(
  "a TaskResult whose report and segments have finite numbers in all numeric fields",
  { report: REPORT, segments: is.optional(SEGMENTS) },
);

export const JOB_PLAN: Rule = shape(
  "a JobPlan such as { splits: [{ source: 0, split }], partitions: 1, spec }",
  {
    splits: list(shape("a planned split", PLANNED_SPLIT)),
    partitions: COUNT,
    steps: is.optional(is.integer({ min: 1 })),
    ranges: RANGES,
    runId: RUN_ID,
  },
);

export const SYNC_REQUEST: Rule = shape("a worker's sync request", {
  worker: is.nonEmptyString,
  ...JOINING,
  job: is.optional(is.string),
  step: COUNT,
  epoch: COUNT,
  runId: RUN_ID,
  running: ATTEMPTS,
  progressed: ATTEMPTS,
  journalTimeoutMs: is.optional(is.positiveNumber),
  leaves: is.optional(is.boolean),
  ended: list(union("an ended attempt", ENDED)),
});

const ASSIGNMENT = union("an assignment", {
  map: { attempt: ATTEMPT, ...PLANNED_SPLIT, partitions: COUNT, ranges: RANGES },
  reduce: {
    attempt: ATTEMPT,
    sources: list(shape("a map source", { attempt: ATTEMPT, worker: is.string })),
  },
});

export const SYNC_RESPONSE: Rule = union("a master's sync response", {
  join: { ...JOB_STEP, epoch: COUNT, runId: RUN_ID, deadAfterMs: is.optional(is.positiveNumber) },
  work: {
    ...JOB_STEP,
    epoch: COUNT,
    start: list(ASSIGNMENT),
    cancel: ATTEMPTS,
    forget: ATTEMPTS,
    alive: list(is.string),
  },
  over: { job: is.string },
});

export const SEGMENTS_REQUEST: Rule = shape("a request for map output", {
  ...JOB_STEP,
  worker: is.string,
  partition: COUNT,
  maps: ATTEMPTS,
});

export const SEGMENTS_HEADER: Rule = shape("a header of map output", {
  attempt: ATTEMPT,
  segments: is.optional(SEGMENTS),
});

export const JOURNAL_START: Rule = shape("a job and its plan", { job: is.string, plan: JOB_PLAN });

const PHASE = shape("a phase's totals", STATISTICS);
const TOTALS = shape("a step's totals", { counters: COUNTERS, maps: PHASE, reduces: PHASE });

export const JOURNAL_EVENT: Rule = is.either(
  union("an event of a job", {
    "worker-joined": { worker: is.string, ...JOINING },
    "worker-lost": { worker: is.string },
    "attempt-finished": { worker: is.string, ...ENDED["attempt-finished"] },
    "attempt-failed": { worker: is.string, ...ENDED["attempt-failed"] },
    "fetch-failed": { worker: is.string, ...ENDED["fetch-failed"] },
    committed: { attempt: ATTEMPT },
    "commit-failed": { attempt: ATTEMPT, error: ERROR },
    "back-up": { task: shape("a task ID", TASK) },
    restarted: {},
    aborted: { error: ERROR },
    step: { before: TOTALS, plan: JOB_PLAN },
  }),
  union("a failed step", { step: { before: TOTALS, error: ERROR } }),
);

export const JOURNAL_COMMAND: Rule = union("a journal command", {
  open: { journal: is.string },
  append: { journal: is.string, epoch: COUNT, at: COUNT, record: is.string },
  remove: { journal: is.string },
});

export const JOURNAL_RESPONSE: Rule = union("a JournalMachine's result", {
  done: { epoch: COUNT },
  fenced: { epoch: COUNT },
});

export const JOURNAL_SNAPSHOT_LINE: Rule = shape("a journal's name, epoch and records", {
  0: is.string,
  1: COUNT,
  2: list(is.string),
});
