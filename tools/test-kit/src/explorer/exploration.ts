import { type Bounds, enumerate } from "./enumerate.ts";
import type { ExploredAlgorithm } from "./explored-algorithm.ts";
import { seesPrivateFields } from "./fingerprint.ts";
import { formatSchedule, minimize } from "./schedule.ts";

const NONE = { commands: 0, restarts: 0, duplicates: 0 } as const;
/** With three nodes, each term after the first takes the timeouts of two. */
const ONE_TERM = { nodes: 3, terms: 1, timeouts: 1, ...NONE } as const;
const TWO_TERMS = { nodes: 3, terms: 2, timeouts: 3, ...NONE } as const;
const THREE_TERMS = { nodes: 3, terms: 3, timeouts: 5, ...NONE } as const;
const TWO_NODES = { nodes: 2, terms: 2, timeouts: 2, ...NONE } as const;

const QUICK: readonly Bounds[] = [
  { ...ONE_TERM, commands: 1 },
  { ...ONE_TERM, restarts: 1, duplicates: 1 },
  { ...TWO_NODES, commands: 1, restarts: 1 },
  { ...TWO_TERMS, commands: 1, duplicates: 1, deviations: 1 },
  { ...THREE_TERMS, commands: 2, restarts: 1, deviations: 0 },
];

/** A few minutes of CPU time. Past it, the gate fails instead of running for hours. */
const MAX_QUICK_STATES = 10_000_000;

/** The further bounds of `--full`. */
const FULL: readonly Bounds[] = [
  { ...ONE_TERM, commands: 1, duplicates: 1 },
  { ...TWO_TERMS, commands: 1, deviations: 2 },
  { ...THREE_TERMS, commands: 2, duplicates: 1, deviations: 1 },
];

/** Prints its results line by line, and resolves with whether no schedule has failed. */
export type Exploration = (isFull: boolean, print: (line: string) => void) => Promise<boolean>;

/** Creates the default export of a file `NAME.explore.ts`, which `pnpm sim explore` runs. */
export function exploration(algorithm: ExploredAlgorithm): Exploration {
  return async (isFull, print) => {
    if (!seesPrivateFields()) throw new Error("run explorations with `pnpm sim explore`");
    for (const each of isFull ? [...QUICK, ...FULL] : QUICK) {
      const startedAt = process.cpuUsage();
      const maxStates = QUICK.includes(each) ? MAX_QUICK_STATES : Infinity;
      const { states, nodeStates, failed } = enumerate(algorithm, each, maxStates);
      const { user, system } = process.cpuUsage(startedAt);
      const seconds = ((user + system) / 1e6).toFixed(1);
      const visited = `${states} states, ${nodeStates} of single nodes, ${seconds} CPU s`;
      print(`${describe(each)}: ${visited}`);
      if (!failed) continue;
      const violation = await minimize(algorithm, failed);
      print(`FAILED: ${violation.error.message}\n${formatSchedule(violation)}`);
      return false;
    }
    return true;
  };
}

function describe({ deviations, ...limits }: Bounds): string {
  const order = deviations === undefined ? "every order" : `deviations ${deviations}`;
  return [...Object.entries(limits).map((entry) => entry.join(" ")), order].join(", ");
}
