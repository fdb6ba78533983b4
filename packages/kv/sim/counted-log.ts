import type { ReplicatedLog } from "@quorate/replication";
import { isBatch } from "../src/codec/batch.ts";
import type { KvStateMachine } from "../src/index.ts";
import type { LogCoverage } from "./kv-coverage.ts";

/** The commands proposed so far, on any node. */
export class Proposed {
  readonly #commands = new Set<string>();

  /** Returns whether this command of this session was proposed before, on any node. */
  again(sessionId: number, sequence: number): boolean {
    const command = `${sessionId}/${sequence}`;
    const known = this.#commands.has(command);
    this.#commands.add(command);
    return known;
  }
}

/**
 * Wraps a log to count batches, retries and expired sessions, and to call `beforeQuery` before each
 * read runs.
 */
export function counted(
  log: ReplicatedLog<KvStateMachine>,
  proposed: Proposed,
  cover: (name: LogCoverage) => void,
  beforeQuery: () => void,
): ReplicatedLog<KvStateMachine> {
  return {
    machine: log.machine,
    propose: async (command, options) => {
      const session = options?.session;
      const isRetry = session && proposed.again(session.sessionId, session.sequence);
      if (isRetry) cover("retried writes");
      if (isBatch(command)) cover(isRetry ? "retried batches" : "batches");
      const outcome = await log.propose(command, options);
      if (outcome.kind === "rejected" && outcome.reason === "session-expired") {
        cover("sessions expired");
      }
      return outcome;
    },
    openSession: (options) => log.openSession(options),
    read: (query, options) =>
      log.read((machine) => {
        beforeQuery();
        return query(machine);
      }, options),
    status: () => log.status(),
    explain: () => log.explain(),
    onLeader: (listener) => log.onLeader(listener),
  };
}
