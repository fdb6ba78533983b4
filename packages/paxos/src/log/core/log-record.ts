import type { Entries } from "@quorate/replication/internal";
import type { Ballot } from "../../core/ballot.ts";
import type { DecidedConfiguration } from "./configurations.ts";

/** The promise and other small state that rarely changes. Each record replaces the previous one. */
export interface StateRecord {
  readonly kind: "state";
  /** Only a snapshot has decided the slots up to this one. Their stored entries may not be chosen. */
  readonly restoredUpTo?: number | undefined;
  readonly promised: Ballot;
  /** The slots up to this one are known to be decided. It may lag behind the true value. */
  readonly decided: number;
  readonly configurations: readonly DecidedConfiguration[];
  /**
   * The round of `promised`, if this node had promised another ballot of that round before. It then
   * follows `promised` but does not confirm it in phase 1, so that the round has only one leader.
   */
  readonly contestedRound?: number | undefined;
}

/**
 * Consecutive slots accepted in one ballot. They replace anything accepted in those slots before.
 */
export interface AcceptedRecord {
  readonly kind: "accepted";
  readonly ballot: Ballot;
  readonly first: number;
  readonly entries: Entries;
  /** Same as in `StateRecord`. */
  readonly decided: number;
}

/** A record that the core needs persisted. */
export type LogRecord = StateRecord | AcceptedRecord;
