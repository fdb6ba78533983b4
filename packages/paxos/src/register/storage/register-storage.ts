import type { Persisted } from "@quorate/replication/internal";
import type { Write } from "../../core/persistence.ts";
import type { IdentityStorage } from "../../storage/identity-record.ts";
import type { KeyState, RegisterRecord } from "../core/register-record.ts";
import type { RegisterMeta } from "./log-record.ts";

/** The state that a node loads at startup. */
export interface LoadedRegister extends RegisterMeta {
  /** Keys without a value, which must be garbage-collected. At most about 10,000. */
  readonly empty: readonly string[];
}

/** One page of a node's keys. */
export interface KeyPage {
  readonly keys: readonly string[];
  /** The cursor of the next page, or undefined after the last page. */
  readonly next: number | undefined;
}

/** Durable storage for a register node. */
export interface RegisterStorage extends IdentityStorage {
  /**
   * Returns the stored state with a new incarnation, which is durable when this resolves. Called
   * once, before any other method.
   */
  load(): Promise<LoadedRegister>;
  /**
   * Returns a key's state, synchronously if no file must be read. Called only for keys that have no
   * write in flight.
   */
  read(key: string): KeyState | Promise<KeyState>;
  /**
   * Makes a write durable and resolves to the proof (`write.persisted()`). Concurrent calls must
   * take effect in call order. After a rejection, the node stops.
   */
  persist(write: Write<RegisterRecord>): Promise<Persisted>;
  /**
   * Returns a page of keys in no particular order, starting with cursor 0. Every key that exists
   * throughout the scan is returned, possibly several times. The scan must end even if writes
   * continue. A cursor may be passed again, also after a restart.
   *
   * @param maxBytes Maximum encoded size of a page that has more than one key.
   */
  keys(cursor: number, maxBytes?: number): Promise<KeyPage>;
  metrics(): RegisterStorageMetrics;
  close(): Promise<void>;
}

/** The result of a register storage's `metrics()`. */
export interface RegisterStorageMetrics {
  /** The number of keys that have a stored state. */
  readonly keys: number;
  /** The size of the in-memory index. */
  readonly indexBytes: number;
  /** The number of records in the log, including superseded ones. */
  readonly records: number;
}
