import type { TrackerInput } from "../src/tracker/index.ts";
import type { Phase, TrackerState } from "../src/tracker/tracker-state.ts";

/** Checks that the tasks, the counts, the idle lists and the workers agree. Changes nothing. */
export function checkTrackerInvariants({ maps, reduces, workers, outcome }: TrackerState): void {
  if (outcome) return;
  const busy = new Map(workers.map(({ id }) => [id, 0]));
  if (busy.size < workers.length) violated("a worker is listed twice");
  for (const phase of [maps, reduces]) checkPhase(phase, busy);
  for (const { id, busy: counted } of workers) {
    if (busy.get(id) !== counted) violated(`${id} runs ${busy.get(id)} attempts, not ${counted}`);
  }
}

/** Returns a check, for each journal record, that a failed fetch uses up no task's attempts. */
export function failureChecker(): (state: TrackerState, record: Uint8Array) => void {
  let failures = Infinity;
  return ({ maps, reduces }, record) => {
    const before = failures;
    failures = [...maps.tasks, ...reduces.tasks].reduce((sum, task) => sum + task.failures, 0);
    if (failures <= before) return;
    const { kind } = JSON.parse(new TextDecoder().decode(record)) as TrackerInput;
    if (kind === "fetch-failed") violated("a failed fetch counts as a task's failure");
  };
}

/** @param busy The attempts on each worker, to which this phase's are added. */
function checkPhase({ kind, tasks, idle, completed }: Phase, busy: Map<string, number>): void {
  let idleTasks = 0;
  let completedTasks = 0;
  for (const [number, { status, running, result, nextAttempt }] of tasks.entries()) {
    const fail = (problem: string): never => violated(`${kind} ${number} ${problem}`);
    if (status === "idle" && idle[idleTasks++] !== number) fail("is misplaced in the idle list");
    if (status === "completed") completedTasks++;
    if ((status === "in-progress") !== running.length > 0) {
      fail(`is ${status} with ${running.length} running attempts`);
    }
    if ((status === "committing" || status === "completed") && !result) fail("has no result");
    if (result && result.attempt >= nextAttempt) fail("has the result of a future attempt");
    let previous = -1;
    for (const { attempt, worker } of running) {
      if (attempt <= previous || attempt >= nextAttempt) fail(`reuses attempt ${attempt}`);
      previous = attempt;
      busy.set(worker, 1 + (busy.get(worker) ?? fail(`runs on the lost worker ${worker}`)));
    }
  }
  if (idleTasks !== idle.length) violated(`${idleTasks} idle ${kind}s count as ${idle.length}`);
  if (completedTasks !== completed) {
    violated(`${completedTasks} completed ${kind}s count as ${completed}`);
  }
}

function violated(message: string): never {
  throw new Error(`invariant violated: ${message}`);
}
