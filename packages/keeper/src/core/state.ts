import { Tree } from "./tree.ts";

export interface Session {
  readonly timeoutMs: number;
  readonly password: string;
  /** The only connection that may write in this session. */
  readonly connection: number;
}

/** The replicated state. */
export interface KeeperState {
  /** The number of the last transaction. */
  zxid: number;
  tree: Tree;
  readonly sessions: Map<number, Session>;
  /** By a node's address: how many of its batches have been applied, and the ID of the last. */
  readonly origins: Map<string, { readonly batches: number; readonly lastId: number }>;
  /** The last restore and its next step. No session can be opened until it has finished. */
  restore: { readonly id: number; readonly step: number; readonly isFinished: boolean };
}

export function emptyState(): KeeperState {
  return {
    zxid: 0,
    tree: new Tree(),
    sessions: new Map(),
    origins: new Map(),
    restore: { id: 0, step: 0, isFinished: true },
  };
}
