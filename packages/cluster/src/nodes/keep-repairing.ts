import { type Clock, pause } from "@quorate/runtime";
import type { Log } from "../supervisor/log.ts";
import type { MemberChanges } from "./member-changes.ts";

interface DueRepairs {
  /** Returns the nodes that have lost all of their data, so that a repair destroys no evidence. */
  readonly lost: () => readonly string[];
  /** Returns the node whose repair has begun and has not finished, if any. */
  readonly recorded: () => string | undefined;
}

const REPAIR_INTERVAL_MS = 5_000;

/** Runs the repairs that need no operator, as soon as it can. Returns a function that stops it. */
export function keepRepairing(
  { lost, recorded }: DueRepairs,
  changes: Pick<MemberChanges, "repair"> & Partial<Pick<MemberChanges, "isStopped">>,
  log: Pick<Log, "info" | "warn">,
  clock: Clock,
): () => Promise<void> {
  const stopping = new AbortController();
  const run = async (): Promise<void> => {
    while (!stopping.signal.aborted) {
      const begun = recorded();
      for (const id of begun === undefined ? lost() : [begun]) {
        try {
          await changes.repair(id);
          log.info(`${id} had lost its data and was restored from the other nodes`);
        } catch (error) {
          if (changes.isStopped) return;
          log.warn(`${id} has lost its data, and cannot be repaired yet`, { error });
        }
      }
      await pause(clock, REPAIR_INTERVAL_MS, [stopping.signal]);
    }
  };
  const running = run();
  return async () => {
    stopping.abort();
    await running;
  };
}
