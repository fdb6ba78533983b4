import type { MutantsOfTarget } from "@quorate/sim";

const mutants: MutantsOfTarget = {
  target: "queue-jobs",
  maxSeeds: 100,
  mutants: [
    {
      bug: "the death of a worker is not counted for its jobs",
      file: "packages/message-queue/src/core/consumer-group.ts",
      original: "if (member) interruptJobs(step, group, member);",
      planted: "",
    },
    {
      bug: "every job of a dead worker is blamed",
      file: "packages/message-queue/src/core/job-leases.ts",
      original: "isAlone && isLastRun(job, leases)",
      planted: "interruptionsOf(job) > 0",
    },
    {
      bug: "a job that kills its process never runs alone",
      file: "packages/message-queue/src/core/job-leases.ts",
      original: "return interruptionsOf(job) >= Math.max(",
      planted: "return -1 >= Math.max(",
    },
    {
      bug: "a new leader leases the running jobs again",
      file: "packages/message-queue/src/jobs/job-planner.ts",
      original: "if (!leased.has(leaseId(key, offset)))",
      planted: "if (leased)",
    },
    {
      bug: "a grant whose response was lost is not sent again",
      file: "packages/message-queue/src/jobs/dispatcher.ts",
      original: "await planner.lastGrant(leases)",
      planted: "[]",
    },
    {
      bug: "two workers get jobs with the same key",
      file: "packages/message-queue/src/jobs/lanes.ts",
      original: "holders.set(keyHash, member);",
      planted: "",
    },
    {
      bug: "a new index of the lanes ignores the running jobs of a partition",
      file: "packages/message-queue/src/jobs/lanes.ts",
      original: "if (this.#loaded.has(partition)) return;",
      planted: "if (partition) return;",
    },
    {
      bug: "retention removes an unfinished job",
      file: "packages/message-queue/src/upkeep.ts",
      original: "offset = job.offset;",
      planted: "",
    },
    {
      bug: "a timeout does not end a hung job",
      file: "packages/message-queue/src/client/job-run.ts",
      original: 'this.#decide({ kind: "failed", error });',
      planted: "",
    },
    {
      bug: "the result of a job that blocked its worker is discarded",
      file: "packages/message-queue/src/core/job-leases.ts",
      original: "result === null && jobs?.delete(offset);",
      planted: "result === null && held && jobs?.delete(offset);",
    },
    {
      bug: "a group skips the first messages of an added partition",
      file: "packages/message-queue/src/core/positions.ts",
      original: "return position?.resetOffset ?? partition.start;",
      planted: "return position?.resetOffset ?? partition.end;",
    },
    {
      bug: "a Kafka client's commit removes the waiting jobs",
      file: "packages/message-queue/src/core/positions.ts",
      original: "if (jobOffset < read)",
      planted: "if (jobOffset < 0)",
    },
    {
      bug: "a job ID is not recognized",
      file: "packages/message-queue/src/core/job-ids.ts",
      original: "if (at < bucket.usedBytes) {",
      planted: "if (at < 0) {",
    },
    {
      bug: "a dead letter is retried twice",
      file: "packages/message-queue/src/core/dead-letters.ts",
      original: " && nextUnresolved(before, offset) === offset",
      planted: "",
    },
    {
      bug: "ordered jobs of one key overlap",
      file: "packages/message-queue/src/jobs/ordered-keys.ts",
      original: "return !turns;",
      planted: "return true;",
    },
    {
      bug: "a new index gives a running job's turn to the next one",
      file: "packages/message-queue/src/jobs/job-planner.ts",
      original: "if (keyHash !== 0) this.#keys.hold(",
      planted: "if (keyHash < 0) this.#keys.hold(",
    },
    {
      bug: "a new index lets later jobs overtake one that waits for a retry",
      file: "packages/message-queue/src/jobs/job-planner.ts",
      original: "this.#keys && !this.#isStillDelayed(job)",
      planted: "this.#keys && state.length === 1",
    },
    {
      bug: "a dead letter keeps the turn of its key",
      file: "packages/message-queue/src/storage/queue-machine.ts",
      original: 'name === "buryJob" || name === "cancelJob"',
      planted: 'name === "cancelJob"',
    },
    {
      bug: "a worker that is cut off aborts its jobs only after a call has timed out",
      file: "packages/message-queue/src/client/worker-session.ts",
      original: "if (!wasBlocked && !broker?.leads) this.#loseConnection();",
      planted: "",
    },
    {
      bug: "a delay is ignored",
      file: "packages/message-queue/src/jobs/job-planner.ts",
      original: "if (this.#isStillDelayed(job)) this.waiting.add(job);",
      planted: "if (!job) this.waiting.add(job);",
    },
    {
      bug: "reminders hold back the other jobs",
      file: "packages/message-queue/src/jobs/job-planner.ts",
      original: "agreedVersion >= 4 ? 2 : 1",
      planted: "agreedVersion >= 4 ? 1 : 1",
    },
    {
      bug: "a job is read again after its group has read ahead",
      file: "packages/message-queue/src/jobs/job-planner.ts",
      original: "if (!isDeferrable(job.state)) continue;",
      planted: "",
    },
    {
      bug: "a job that is cancelled before it is read still runs",
      file: "packages/message-queue/src/core/cancellation.ts",
      original: "(position.cancelled ??= new Map()).set(offset, isDeferrable(job));",
      planted: "",
    },
    {
      bug: "a late success leaves the job leased to its next worker",
      file: "packages/message-queue/src/core/job-leases.ts",
      original: "if (!leases?.isOrdered) leases?.held.delete(id);",
      planted: "void leases;",
    },
    {
      bug: "retention removes the jobs of a group that a Kafka tool has joined",
      file: "packages/message-queue/src/core/positions.ts",
      original: 'protocolType !== "worker" && !dispatches?.has(topic)',
      planted: 'protocolType !== "worker"',
    },
    {
      bug: "a job is replaced between two of its runs",
      file: "packages/message-queue/src/core/job-owners.ts",
      original: "if (job) return !hasStarted(job);",
      planted: "if (job) return true;",
    },
    {
      bug: "a job that is replaced while the leader reads it still runs",
      file: "packages/message-queue/src/core/job-leases.ts",
      original: "if (isReplaced(partition, offset)) continue;",
      planted: "",
    },
    {
      bug: "a job outlives its ID, and cannot be found or replaced",
      file: "packages/message-queue/src/core/job-ids.ts",
      original: "if (owner && retains(owner)) continue;",
      planted: "",
    },
  ],
};

export default mutants;
