import type { MutantsOfTarget } from "@quorate/sim";

const SOURCE = "packages/replication/src/replicate";

const mutants: MutantsOfTarget = {
  target: "raft-clients",
  maxSeeds: 200,
  mutants: [
    {
      bug: "a client forms a new batch from calls that may be in the log",
      file: `${SOURCE}/client/client-calls.ts`,
      original: 'mayBeApplied ||= reply.kind === "retry" && reply.mayBeApplied;',
      planted: 'mayBeApplied = reply.kind === "retry" && reply.mayBeApplied;',
    },
    {
      bug: "a client retries a batch after its later calls",
      file: `${SOURCE}/client/client-calls.ts`,
      original: "[...unsent, ...this.#waiting]",
      planted: "[...this.#waiting, ...unsent]",
    },
    {
      bug: "a client's query reads a replica that lags",
      file: `${SOURCE}/server/client-server.ts`,
      original: "await catchUp(ATTEMPT_MS);",
      planted: "",
    },
    {
      bug: "a timer that was postponed runs at its earlier time",
      file: `${SOURCE}/actions/run-call.ts`,
      original: " && timer.atMs <= timeMs",
      planted: "",
    },
    {
      bug: "a timer does not wait for an earlier one",
      file: `${SOURCE}/actions/run-call.ts`,
      original: "isDue && timers.isNext(timer, ignored)",
      planted: "isDue",
    },
    {
      bug: "an action that throws still schedules its timers",
      file: `${SOURCE}/actions/run-call.ts`,
      original: "threw ? undefined : effects.changes?.commit()",
      planted: "effects.changes?.commit()",
    },
    {
      bug: "a migration drops the timers",
      file: `${SOURCE}/replica/migration.ts`,
      original: "      timers,\n      declared: kept,",
      planted: "      timers: [],\n      declared: kept,",
    },
    {
      bug: "a backup leaves out the timers",
      file: `${SOURCE}/backups/backup-file.ts`,
      original: "{ ...contents, header }",
      planted: "{ ...contents, timers: [], header }",
    },
    {
      bug: "the action history reports no gap for the actions that a snapshot covered",
      file: `${SOURCE}/history/history.ts`,
      original: "this.#startIndex = index;",
      planted: "",
    },
    {
      bug: "the action history repeats the last batch that a listener got",
      file: `${SOURCE}/history/history.ts`,
      original: "batch.index <= index",
      planted: "batch.index < index",
    },
    {
      bug: "a frozen state stores an object again at each change",
      file: `${SOURCE}/state/frozen-state.ts`,
      original: "if (this.#before.has(object)) return;",
      planted: "",
    },
    {
      bug: "a backup releases its frozen state before it is written",
      file: `${SOURCE}/node/replicated-node.ts`,
      original: "await createFile(fileSystem, path,",
      planted: "contents.release(); await createFile(fileSystem, path,",
    },
  ],
};

export default mutants;
