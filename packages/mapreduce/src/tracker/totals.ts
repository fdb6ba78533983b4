import type { TaskReport } from "../task-report.ts";
import type { Phase, TrackerState } from "./tracker-state.ts";

/** Statistics of a job's tasks. Each task is counted once, by its accepted attempt. */
export interface JobTotals {
  readonly counters: Readonly<Record<string, number>>;
  readonly maps: PhaseTotals;
  readonly reduces: PhaseTotals;
}

/** Statistics of the map tasks or the reduce tasks. */
export interface PhaseTotals {
  readonly tasks: number;
  /** It decreases when a lost worker's maps run again. In a finished job, it equals `tasks`. */
  readonly completed: number;
  readonly running: number;
  readonly recordsIn: number;
  readonly recordsOut: number;
  readonly bytesIn: number;
  readonly bytesOut: number;
  readonly spills: number;
  readonly skipped: number;
}

export function totalsOf(state: TrackerState): JobTotals {
  // A Map, because a counter may be named `__proto__`.
  const counters = new Map<string, number>();
  for (const { report } of [...results(state.maps), ...results(state.reduces)]) {
    for (const [name, count] of Object.entries(report.counters)) {
      counters.set(name, (counters.get(name) ?? 0) + count);
    }
  }
  const isFinished = state.outcome?.kind === "finished";
  return {
    counters: Object.fromEntries([...counters].sort(([left], [right]) => (left < right ? -1 : 1))),
    maps: phaseTotals(state.maps, isFinished),
    reduces: phaseTotals(state.reduces, isFinished),
  };
}

function phaseTotals(phase: Phase, isFinished: boolean): PhaseTotals {
  const sums = { recordsIn: 0, recordsOut: 0, bytesIn: 0, bytesOut: 0, spills: 0, skipped: 0 };
  for (const { report } of results(phase)) {
    for (const name of Object.keys(sums) as (keyof typeof sums)[]) sums[name] += report[name];
  }
  const running = phase.tasks.reduce((count, task) => count + task.running.length, 0);
  const completed = isFinished ? phase.tasks.length : phase.completed;
  return { tasks: phase.tasks.length, completed, running, ...sums };
}

/** Includes maps that are being rerun, because the job may finish without the new attempt. */
function results({ tasks }: Phase): { readonly report: TaskReport }[] {
  return tasks.flatMap(({ status, result }) => (status !== "committing" && result ? [result] : []));
}
