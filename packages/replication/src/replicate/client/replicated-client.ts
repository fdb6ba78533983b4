import type { TlsOptions } from "@quorate/transport/tcp";
import type { ActionCalls } from "../definition/definition.ts";
import type { ActionEvent, StateChange } from "../history/action-history.ts";
import type { Change } from "../history/change.ts";
import type { Changes, ChangesOptions, EventOf } from "../protocol/follow-changes.ts";
import type { CallMetrics } from "../protocol/pending-calls.ts";

/** The part of a definition's type that a client uses. */
export interface ClientDefinition {
  readonly actions: object;
  readonly queries?: object | undefined;
}

/** A process that uses a replicated state without being a member. */
export interface ReplicatedClient<D extends ClientDefinition> extends AsyncDisposable {
  /**
   * Runs an action exactly once, even if nodes fail in the meantime. The calls of one client are
   * applied in their order.
   *
   * A call rejects with a copy of what the action threw, which for an error has its `name`,
   * `message`, `code`, `stack`, `cause` and storable fields, or with a `ReplicationError`. The state
   * is then unchanged, except with the code `outcome-unknown`.
   */
  readonly actions: ActionCalls<D["actions"]>;
  /** Runs a query on a state that includes every call that has resolved anywhere. */
  readonly queries: ActionCalls<NonNullable<D["queries"]>>;
  /**
   * Subscribes to each applied action, in order and through failovers. The first event is a gap.
   * A query that follows a gap may already include the next actions. The process stays alive until
   * you unsubscribe.
   */
  onChange<Name extends keyof D["actions"] = keyof D["actions"]>(
    listener: (event: ActionEvent<Pick<D["actions"], NoInfer<Name>>>) => void,
    options: ListenerOptions<Name> & { readonly eachAction: true },
  ): () => void;
  /** Same, but reports only the name of each action that changed something, or none for a gap. */
  onChange(
    listener: (change: StateChange) => void,
    options?: ListenerOptions<keyof D["actions"]>,
  ): () => void;
  /**
   * Reads each change after a position, once and in order, and then waits for more. The nodes need
   * `backups` or `history`.
   *
   * The iteration throws a `ReplicationError`: `history-missing` if changes are no longer stored;
   * `unavailable` after `timeoutMs` without a node that can serve it; `stopped`.
   */
  changes(options?: ChangesOptions): Changes<Change<D["actions"], EventOf<D["queries"]>>>;
  /** Counts both actions and queries. */
  metrics(): CallMetrics;
  /** Describes each node that the client cannot reach or that cannot serve it. */
  explain(): string[];
  /** Uses new certificates for future connections. */
  reloadTls(tls: TlsOptions): void;
  /**
   * Lets pending calls finish for up to two seconds, and closes the connections. A process without
   * pending calls or listeners exits even without this.
   */
  stop(): Promise<void>;
}

/** Options for a client's `onChange`. */
export interface ListenerOptions<Name = string> {
  /** The actions to report. Nodes send no others, and gaps are always reported. @default all */
  readonly actions?: readonly Name[] | undefined;
  /**
   * Called with the reason once every node has failed to serve the listener, and again when one
   * does. The actions that were missed, or a gap, follow the second call.
   */
  readonly onConnection?:
    | ((status: { readonly isConnected: boolean; readonly reason: string | undefined }) => void)
    | undefined;
}
