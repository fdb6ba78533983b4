import type { LogStorage, Persisted } from "@quorate/replication/internal";
import type { Identity } from "../../core/identity.ts";
import type { Write } from "../../core/persistence.ts";
import type { RecoveredLog } from "../core/acceptor.ts";
import type { LogRecord } from "../core/log-record.ts";

/**
 * The state that a node loads at startup: its identity for this incarnation, and its acceptor's
 * state.
 */
export interface RecoveredNode extends RecoveredLog {
  readonly identity: Identity;
}

/** Stores a node's identity, promises, accepted entries and snapshots. */
export type PaxosLogStorage = LogStorage<RecoveredNode, Write<LogRecord>, Persisted>;
