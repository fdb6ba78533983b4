import type { MutantsOfTarget } from "@quorate/sim";

const SRC = "packages/mapreduce/src";

const mutants: MutantsOfTarget = {
  target: "mapreduce",
  maxSeeds: 1_000,
  mutants: [
    {
      bug: "a dead worker's finished maps are not rerun",
      file: `${SRC}/tracker/tracker.ts`,
      original: "if (!keepsOutput) this.#redoMaps(",
      planted: "if (keepsOutput) this.#redoMaps(",
    },
    {
      bug: "a late result from a worker that was declared dead is accepted",
      file: `${SRC}/tracker/tracker.ts`,
      original: "    if (!this.#ledger.end(worker, attempt)) {\n      if (!this.counts(",
      planted:
        '    if (!this.#ledger.end(worker, attempt) && this.#ledger.task(attempt)?.status === "completed") {\n      if (!this.counts(',
    },
    {
      bug: "a backup is committed in addition to the original attempt",
      file: `${SRC}/tracker/tracker.ts`,
      original: "    for (const other of Array.from(task.running)) this.#cancel(attempt, other);\n",
      planted: "",
    },
    {
      bug: "a failed commit is treated as successful",
      file: `${SRC}/cluster/step-master.ts`,
      original: "      return this.#commitFailed(attempt, error);",
      planted: "      void error;",
    },
    {
      bug: "the output of a failed commit remains, so an earlier master can still commit it",
      file: `${SRC}/cluster/step-master.ts`,
      original: "      await this.#dependencies.output.discard(attempt);",
      planted: "",
    },
    {
      bug: "a rerun map's counters are counted twice",
      file: `${SRC}/tracker/tracker.ts`,
      original: "    task.result = { attempt: attempt.attempt, worker, report, tookMs };",
      planted:
        "    const counters = { ...report.counters };\n    for (const [name, by] of Object.entries(task.result?.report.counters ?? {})) counters[name]! += by;\n    task.result = { attempt: attempt.attempt, worker, report: { ...report, counters }, tookMs };",
    },
    {
      bug: "a map's counters are lost if the job ends while it is being rerun",
      file: `${SRC}/tracker/totals.ts`,
      original: '(status !== "committing" && result ? [result] : [])',
      planted: '(status === "completed" && result ? [result] : [])',
    },
    {
      bug: "attempt numbers are reused after a master restart",
      file: `${SRC}/cluster/step-master.ts`,
      original: "    for (const { id } of this.state.workers) ",
      planted:
        "    for (const each of [...this.state.maps.tasks, ...this.state.reduces.tasks]) {\n      if (each.running.length === 0) each.nextAttempt = 0;\n    }\n    for (const { id } of this.state.workers) ",
    },
    {
      bug: "workers receive assignments before they are journaled",
      file: `${SRC}/cluster/step-master.ts`,
      original:
        "    const work = workFor(sync, this.#tracker, this.plan);\n    await this.#awaitJournal(sync);",
      planted: "    const work = workFor(sync, this.#tracker, this.plan);",
    },
    {
      bug: "a commit runs before it is journaled",
      file: `${SRC}/cluster/step-master.ts`,
      original: "    this.#journaled.then(\n      () => {",
      planted:
        '    this.#journaled.catch((error: unknown) => this.#halt("no journal", error));\n    Promise.resolve().then(\n      () => {',
    },
    {
      bug: "a replaced master is not fenced",
      file: `${SRC}/cluster/journal-machine.ts`,
      original: "if (command.epoch !== stored.epoch)",
      planted: "if (command.epoch > stored.epoch)",
    },
    {
      bug: "the output of another attempt of the map is served",
      file: `${SRC}/cluster/map-outputs.ts`,
      original: "    const held = this.#held.get(attemptName(attempt));",
      planted:
        "    const held = [...this.#held.values()].find((each) => each.attempt.task === attempt.task);",
    },
    {
      bug: "a reduce starts while a map is being rerun",
      file: `${SRC}/tracker/tracker.ts`,
      original: "    if (completed < tasks.length) return undefined;\n    return tasks.map((",
      planted:
        '    if (completed < 0) return undefined;\n    return tasks.slice(0, tasks.findIndex((each) => each.status !== "completed") >>> 0).map((',
    },
    {
      bug: "fetched segments are not verified",
      file: `${SRC}/cluster/fetch-segments.ts`,
      original: "if (sum !== expected) throw",
      planted: "if (sum !== sum) throw",
    },
    {
      bug: "a worker's local segments are not verified",
      file: `${SRC}/cluster/fetch-segments.ts`,
      original: "    return segmentChecksum(disk, segment) === segment.crc32;",
      planted: "    return segmentChecksum(disk, segment) >= 0;",
    },
    {
      bug: "unfetchable map output is requested indefinitely",
      file: `${SRC}/tracker/tracker.ts`,
      original: "if (++task.fetchFailures < this.#settings.maxFetchFailures) continue;",
      planted: "if (task.fetchFailures < this.#settings.maxFetchFailures) continue;",
    },
    {
      bug: "a restarted master does not repeat its pending commits",
      file: `${SRC}/tracker/tracker.ts`,
      original: '        if (status !== "committing") continue;\n        const { worker, attempt }',
      planted: '        if (status === "committing") continue;\n        const { worker, attempt }',
    },
    {
      bug: "a worker does not resend an attempt's outcome after a failed sync",
      file: `${SRC}/cluster/worker.ts`,
      original: "run.hasProgressed = true; // Resend the progress.\n",
      planted: "run.hasProgressed = true; // Resend the progress.\n      this.#ended = [];\n",
    },
    {
      bug: "the next step of a chain starts before the previous one is committed",
      file: `${SRC}/cluster/cluster-master.ts`,
      original: "      await output.finish(",
      planted: "      void output.finish(",
    },
    {
      bug: "a restarted master replays the records of all steps into the last one",
      file: `${SRC}/cluster/journaled-job.ts`,
      original: "      inputs.length = 0;\n",
      planted: "",
    },
    {
      bug: "a restarted master starts a chain from its first step",
      file: `${SRC}/cluster/journaled-job.ts`,
      original: "found = { ...found, plan: record.plan, previous };",
      planted: "",
    },
    {
      bug: "the totals of earlier steps are lost",
      file: `${SRC}/cluster/cluster-master.ts`,
      original: "    this.#previous.push(before);\n",
      planted: "",
    },
    {
      bug: "a worker confuses the tasks of different steps",
      file: `${SRC}/cluster/worker.ts`,
      original:
        "if (response.job !== this.#job || response.step !== this.#step) this.#discardStep();",
      planted: "if (response.job !== this.#job) this.#discardStep();",
    },
    {
      bug: "a failed chain leaves its intermediate results behind",
      file: `${SRC}/cluster/cluster-master.ts`,
      original: "await this.#step.output.abort().catch(() => {});",
      planted: "",
    },
    {
      bug: "a combine table keeps the emitted object, which the mapper reuses",
      file: `${SRC}/table/object-pairs.ts`,
      original: "const right = this.#copyEmitted(value);",
      planted: "const right = (this.#copyEmitted(value), value);",
    },
    {
      bug: "combined objects are dropped instead of encoded when they outgrow their memory",
      file: `${SRC}/table/object-pairs.ts`,
      original: "writeCombined(this.#codec, last.value, sink);",
      planted: "sink.append(this.keys.bytes, last.start, last.start + last.length);",
    },
    {
      bug: "a failing task is retried indefinitely",
      file: `${SRC}/tracker/tracker.ts`,
      original: "if (++task.failures < this.#settings.maxAttempts ||",
      planted: "if (++task.failures > 0 ||",
    },
    {
      bug: "a dead worker's running tasks are not rescheduled",
      file: `${SRC}/tracker/tracker.ts`,
      original: "        this.#ledger.idleIfNotRunning({ kind, task: number });\n",
      planted: "",
    },
    {
      bug: "invariant: a backup attempt takes no slot",
      file: `${SRC}/tracker/task-ledger.ts`,
      original: "worker.busy++;",
      planted: "if (task.running.length === 0) worker.busy++;",
    },
    {
      bug: "invariant: unfetchable output counts as a failure of its map",
      file: `${SRC}/tracker/tracker.ts`,
      original:
        'this.#countLoss(map, "workers died while running it or could not serve its output");',
      planted: 'this.#countFailure(map, source, { code: "task-failed", message: "unfetchable" });',
    },
    {
      bug: "workers that cannot reach each other all stay in the job",
      file: `${SRC}/tracker/tracker.ts`,
      original: "      this.#suspect(worker, source);\n",
      planted: "",
    },
    {
      bug: "a worker rejoins a job under the ID whose state it has discarded",
      file: `${SRC}/cluster/worker.ts`,
      original: "    if (this.#discardedSteps.has(stepKey(response))) this.#changeId();\n",
      planted: "",
    },
    {
      bug: "map output is served to a reduce of another job or step",
      file: `${SRC}/cluster/worker.ts`,
      original: "worker === this.id && job === this.#job && step === this.#step;",
      planted: "worker === this.id;",
    },
  ],
};

export default mutants;
