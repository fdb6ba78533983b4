import type { CommandVersions } from "@quorate/replication/internal";
import { COMMAND_VERSION } from "./state.ts";

/** A new command must be listed here, with a `COMMAND_VERSION` that no release has used. */
export const COMMAND_VERSIONS: CommandVersions = {
  known: COMMAND_VERSION,
  introduced: new Map([
    ["appendJobs", 2],
    ["resolveDeadLetters", 2],
    ["deleteOffsets", 2],
    ["restoreBatches", 2],
    ["restorePosition", 2],
    ["finishRestore", 2],
    ["joinWorker", 3],
    ["dispatchJobs", 3],
    ["buryJob", 3],
    ["joinOrderedWorker", 4],
    ["addWorkerGroup", 4],
    ["cancelJob", 4],
    ["appendLimitedJobs", 4],
    ["replaceJobs", 5],
    ["restoreReplaced", 5],
    ["restoreJobIds", 5],
  ]),
};

/** Leaders up to this version stored their own version with each command, without an agreement. */
export const LAST_UNAGREED_VERSION = 2;
