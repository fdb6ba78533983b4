import type { CoordinationStore } from "../../src/index.ts";
import type { StartedServer } from "@quorate/servers";

/** A store, with a function that closes both the store and its client. */
export interface OpenedStore {
  readonly store: CoordinationStore;
  close(): Promise<void>;
}

/** A type of real server that a store is tested against. */
export interface ServerKind {
  readonly name: string;
  /** The reason why this machine cannot run the server, or `undefined` if it can. */
  readonly missing: string | undefined;
  /** Whether the reference has an example for this name. @default true */
  readonly hasExample?: boolean;
  /** The shortest TTL that a session may request, in milliseconds. */
  readonly minTtlMs: number;
  /** Opens a store with a new client for `port` on loopback. The default timeout is 5 seconds. */
  open(port: number, requestTimeoutMs?: number): Promise<OpenedStore>;
  start(): Promise<StartedServer>;
}
