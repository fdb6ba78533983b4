import type { AlertRule } from "./core/alert-rules.ts";

import { is, type OptionRules } from "@quorate/runtime/options/internal";
import { validate } from "../cluster-error.ts";
import type { ClusterHealth, HealthLimits } from "../nodes/cluster-health.ts";

export type { ClusterHealth, HealthLimits };

const MINUTE_MS = 60_000;
/** With fewer requests per minute, a single failure would look like a high error rate. */
const MIN_REQUESTS = 20;
const DEFAULTS = {
  lagEntries: 10_000,
  diskFreePercent: 10,
  quotaPercent: 80,
  errorPercent: 5,
  restarts: 3,
  deadLetters: 1,
  stalledSeconds: 300,
};

export const HEALTH_LIMIT_RULES: OptionRules<HealthLimits> = {
  lagEntries: is.number({ min: 0, max: Infinity }),
  diskFreePercent: is.number({ min: 0, max: Infinity }),
  quotaPercent: is.number({ min: 0, max: Infinity }),
  errorPercent: is.number({ min: 0, max: Infinity }),
  restarts: is.number({ min: 0, max: Infinity }),
  deadLetters: is.number({ min: 1, max: Infinity }),
  stalledSeconds: is.number({ min: 1, max: Infinity }),
};

type HealthRule = AlertRule<ClusterHealth>;

/**
 * Returns the standard alert rules: `no-leader`, `no-instance`, `down`, `keeps-dying`, `lag`, `disk`,
 * `errors`, `quota`, `dead-letters` and `stalled`.
 *
 * @throws {ClusterError} `invalid-option`
 */
export function healthRules(limits: HealthLimits = {}): readonly AlertRule<ClusterHealth>[] {
  const all = { ...DEFAULTS, ...validate.options("healthRules", limits, HEALTH_LIMIT_RULES) };
  return [
    NO_LEADER,
    NO_INSTANCE,
    DOWN,
    restartRule(all.restarts),
    lagRule(all.lagEntries),
    diskRule(all.diskFreePercent),
    errorRule(all.errorPercent),
    quotaRule(all.quotaPercent),
    deadLetterRule(all.deadLetters),
    stalledRule(all.stalledSeconds),
  ];
}

const NO_LEADER: HealthRule = {
  name: "no-leader",
  forMs: 5_000,
  resolveAfterMs: 5_000,
  find: ({ groups }) =>
    findProblems(groups, ({ name, leader }) =>
      leader === undefined ? [name, `${name} has no leader and cannot accept writes`] : undefined,
    ),
};

const NO_INSTANCE: HealthRule = {
  name: "no-instance",
  forMs: 5_000,
  resolveAfterMs: 5_000,
  find: ({ unavailableServices }) =>
    findProblems(unavailableServices, (name) => [name, `${name} has no healthy instance`]),
};

const DOWN: HealthRule = {
  name: "down",
  forMs: 15_000,
  resolveAfterMs: 5_000,
  find: ({ processes }) =>
    findProblems(processes, ({ id, isUp, reason }) =>
      isUp ? undefined : [id, `${id} is down${reason === undefined ? "" : `: ${reason}`}`],
    ),
};

function restartRule(limit: number): HealthRule {
  return {
    name: "keeps-dying",
    forMs: 0,
    resolveAfterMs: MINUTE_MS,
    find: ({ processes }, ago) => {
      const before = new Map(ago(5 * MINUTE_MS).processes?.map((each) => [each.id, each]));
      return findProblems(processes, (process) => {
        const { id } = process;
        const count = crashesOf(process) - crashesOf(before.get(id) ?? process);
        return count >= limit
          ? [id, `${id} was restarted ${count} times within 5 minutes`]
          : undefined;
      });
    },
  };
}

function crashesOf(process: NonNullable<ClusterHealth["processes"]>[number]): number {
  return process.restarts - (process.requestedRestarts ?? 0);
}

function lagRule(maxEntries: number): HealthRule {
  return {
    name: "lag",
    forMs: 30_000,
    resolveAfterMs: 10_000,
    find: ({ replicas }) =>
      findProblems(replicas, ({ node, group, behind }) =>
        behind > maxEntries
          ? [`${node} in ${group}`, `${node} is ${behind} entries behind in ${group}`]
          : undefined,
      ),
  };
}

function diskRule(minFreePercent: number): HealthRule {
  return {
    name: "disk",
    forMs: 10_000,
    resolveAfterMs: MINUTE_MS,
    find: ({ disks }) =>
      findProblems(disks, ({ node, freeBytes, totalBytes }) => {
        const percent = (freeBytes / totalBytes) * 100;
        return percent < minFreePercent
          ? [node, `the disk of ${node} is nearly full: ${percent.toFixed(1)} % is free`]
          : undefined;
      }),
  };
}

function quotaRule(maxPercent: number): HealthRule {
  return {
    name: "quota",
    forMs: 10_000,
    resolveAfterMs: MINUTE_MS,
    find: ({ groups }) =>
      findProblems(groups, ({ name, size }) => {
        if (!size) return undefined;
        if (size.isFull) return [name, `${name} has reached its quota, and rejects writes`];
        const percent = (size.bytes / size.quotaBytes) * 100;
        return percent >= maxPercent
          ? [name, `${name} uses ${percent.toFixed(1)} % of its quota`]
          : undefined;
      }),
  };
}

function errorRule(maxPercent: number): HealthRule {
  return {
    name: "errors",
    forMs: 10_000,
    resolveAfterMs: MINUTE_MS,
    find: ({ requests }, ago) => {
      if (!requests) return undefined;
      const before = ago(MINUTE_MS).requests ?? requests;
      const answered = requests.answered - before.answered;
      const percent = ((requests.failed - before.failed) / answered) * 100;
      const isHigh = answered >= MIN_REQUESTS && percent > maxPercent;
      const text = `${percent.toFixed(1)} % of the requests of the last minute failed`;
      return new Map(isHigh ? [["requests", text]] : []);
    },
  };
}

function deadLetterRule(limit: number): HealthRule {
  return {
    name: "dead-letters",
    forMs: 0,
    resolveAfterMs: 10_000,
    find: ({ backlog }) =>
      findProblems(backlog, ({ topic, deadLetters: count }) =>
        count >= limit
          ? [topic, `${topic} has ${count} dead ${count === 1 ? "letter" : "letters"}`]
          : undefined,
      ),
  };
}

/** A backlog that has shrunk in five minutes is not stalled, however old its jobs are. */
function stalledRule(limitSeconds: number): HealthRule {
  return {
    name: "stalled",
    // Jobs that come due together can be old when a new leader or gateway first counts them.
    forMs: 30_000,
    resolveAfterMs: 10_000,
    find: ({ backlog }, ago) =>
      findProblems(backlog, ({ topic, group, waiting, oldestWaitingSeconds: age }) => {
        const before = ago(5 * MINUTE_MS).backlog?.find(
          (jobs) => jobs.topic === topic && jobs.group === group,
        );
        return age >= limitSeconds && waiting >= (before?.waiting ?? 0)
          ? [
              `${group} in ${topic}`,
              `a job of ${topic} has waited ${Math.round(age)} s for ${group}`,
            ]
          : undefined;
      }),
  };
}

function findProblems<T>(
  all: readonly T[] | undefined,
  check: (one: T) => readonly [subject: string, text: string] | undefined,
): ReadonlyMap<string, string> | undefined {
  return all && new Map(all.map(check).filter((found) => found !== undefined));
}
