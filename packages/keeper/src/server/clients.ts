// Client addresses and session IDs, for logs and callbacks.
import type { Session } from "../core/state.ts";

/** Identifies a client in a report. */
export interface KeeperClient {
  /** `host:port` of its connection, if this node knows it. */
  readonly address: string | undefined;
  /** In hexadecimal with `0x`, as ZooKeeper's clients log it. Undefined before the handshake. */
  readonly session: string | undefined;
}

/** A session that ended because the leader had no contact with it for its whole timeout. */
export interface SessionExpiry extends KeeperClient {
  readonly session: string;
  readonly timeoutMs: number;
  /** The paths of the ephemeral znodes that were deleted with it. */
  readonly ephemerals: readonly string[];
}

export function formatSession(id: number): string {
  return `0x${id.toString(16)}`;
}

/** The addresses of the sessions that were attached to this node. They outlast the connections. */
export class SessionAddresses {
  readonly #attached = new Map<number, { connection: number; address: string | undefined }>();

  set(session: number, connection: number, address: string | undefined): void {
    this.#attached.set(session, { connection, address });
  }

  /** Forgets a session that has ended. Returns its address, unless it had moved to another node. */
  take(id: number, { connection }: Session): string | undefined {
    const attached = this.#attached.get(id);
    this.#attached.delete(id);
    return attached?.connection === connection ? attached.address : undefined;
  }

  retain(sessions: ReadonlyMap<number, Session>): void {
    for (const id of this.#attached.keys()) if (!sessions.has(id)) this.#attached.delete(id);
  }
}
