import type { AlertRule } from "./core/alert-rules.ts";

/** What the rules for any cluster look at. Whatever nobody knows at the moment is left out. */
export interface ClusterHealth {
  /** The groups of replicas, each with its leader if it has one. */
  readonly groups?: readonly { readonly name: string; readonly leader?: string | undefined }[];
  /** How many committed entries a replica has not applied. */
  readonly replicas?: readonly {
    readonly node: string;
    readonly group: string;
    readonly behind: number;
  }[];
  /** The disks on which nodes have their data. */
  readonly disks?: readonly {
    readonly node: string;
    readonly freeBytes: number;
    readonly totalBytes: number;
  }[];
  /** Since the start of who counts them. */
  readonly requests?: { readonly answered: number; readonly failed: number };
  /** `restarts`: how often it was started again. */
  readonly processes?: readonly {
    readonly id: string;
    readonly isUp: boolean;
    readonly restarts: number;
    readonly reason?: string | undefined;
  }[];
}

/** From where on something is wrong. */
export interface HealthLimits {
  /** Entries that a replica may be behind. @default 10_000 */
  readonly lagEntries?: number;
  /** Percent of a disk that should be free. @default 10 */
  readonly diskFreePercent?: number;
  /** Percent of the requests of a minute that may fail. @default 5 */
  readonly errorPercent?: number;
  /** Restarts of a process within five minutes. @default 3 */
  readonly restarts?: number;
}

const MINUTE_MS = 60_000;
/** Of a minute: below it, one failure is a high rate and means nothing. */
const LEAST_REQUESTS = 20;
const DEFAULTS = { lagEntries: 10_000, diskFreePercent: 10, errorPercent: 5, restarts: 3 };

/** No leader, a process that is down or keeps dying, a replica that lags, a disk nearly full, errors. */
export function healthRules(limits: HealthLimits = {}): readonly AlertRule<ClusterHealth>[] {
  const { lagEntries, diskFreePercent, errorPercent, restarts: most } = { ...DEFAULTS, ...limits };
  return [
    {
      ...{ name: "no-leader", forMs: 5_000, resolveAfterMs: 5_000 },
      find: ({ groups }) =>
        troubles(groups, ({ name, leader }) =>
          leader === undefined ? [name, `${name} has no leader: it takes no writes`] : undefined,
        ),
    },
    {
      ...{ name: "down", forMs: 15_000, resolveAfterMs: 5_000 },
      find: ({ processes }) =>
        troubles(processes, ({ id, isUp, reason }) =>
          isUp ? undefined : [id, `${id} is down${reason === undefined ? "" : `: ${reason}`}`],
        ),
    },
    {
      ...{ name: "keeps-dying", forMs: 0, resolveAfterMs: MINUTE_MS },
      find: ({ processes }, ago) => {
        const before = new Map(
          ago(5 * MINUTE_MS).processes?.map(({ id, restarts }) => [id, restarts]),
        );
        return troubles(processes, ({ id, restarts }) => {
          const count = restarts - (before.get(id) ?? restarts);
          return count >= most
            ? [id, `${id} was started again ${count} times within 5 minutes`]
            : undefined;
        });
      },
    },
    {
      ...{ name: "lag", forMs: 30_000, resolveAfterMs: 10_000 },
      find: ({ replicas }) =>
        troubles(replicas, ({ node, group, behind }) =>
          behind > lagEntries
            ? [`${node} in ${group}`, `${node} is ${behind} entries behind in ${group}`]
            : undefined,
        ),
    },
    {
      ...{ name: "disk", forMs: 10_000, resolveAfterMs: MINUTE_MS },
      find: ({ disks }) =>
        troubles(disks, ({ node, freeBytes, totalBytes }) => {
          const percent = (freeBytes / totalBytes) * 100;
          return percent < diskFreePercent
            ? [node, `the disk of ${node} is nearly full: ${percent.toFixed(1)} % is free`]
            : undefined;
        }),
    },
    {
      ...{ name: "errors", forMs: 10_000, resolveAfterMs: MINUTE_MS },
      find: ({ requests }, ago) => {
        if (!requests) return undefined;
        const before = ago(MINUTE_MS).requests ?? requests;
        const answered = requests.answered - before.answered;
        const percent = ((requests.failed - before.failed) / answered) * 100;
        const isHigh = answered >= LEAST_REQUESTS && percent > errorPercent;
        const text = `${percent.toFixed(1)} % of the requests of the last minute failed`;
        return new Map(isHigh ? [["requests", text]] : []);
      },
    },
  ];
}

function troubles<T>(
  all: readonly T[] | undefined,
  look: (one: T) => readonly [subject: string, text: string] | undefined,
): ReadonlyMap<string, string> | undefined {
  return all && new Map(all.flatMap((one) => [look(one)].filter((found) => found !== undefined)));
}
