import type { LogStorage, Persisted } from "@quorate/replication/internal";
import type { Write } from "../core/persistence.ts";
import type { RecoveredState } from "../core/server.ts";

/** Stores a node's log, term, vote and snapshots. The proof of a write is `write.persisted()`. */
export type RaftStorage = LogStorage<RecoveredState, Write, Persisted>;
