import type { Key } from "./key-groups.ts";
import type { StateCodec } from "./layer.ts";
import type { PagedRows } from "./row-store.ts";

/** Storage for keyed state that does not fit in memory, such as the result of `lmdbState`. */
export interface StateBackend {
  /** URL of the module that a worker thread loads to recreate this backend. */
  readonly module: string;
  /** Name of the function in `module` that returns the backend. */
  readonly exportName: string;
  /** The argument for that function. It must be plain data. */
  readonly options: unknown;
  /** Called once per subtask, when it starts. */
  open(place: StatePlace): OpenState;
}

/** The part of a backend that can be sent to a worker thread. */
export type StateBackendReference = Omit<StateBackend, "open">;

export interface StatePlace {
  readonly subtask: number;
  readonly subtasks: number;
  readonly keyGroups: number;
  readonly codec: StateCodec;
}

/** The state of one subtask. */
export interface OpenState {
  /**
   * Called once per keyed operator.
   *
   * @throws {StreamError} `state-failed`
   */
  rowsOf<K extends Key>(operator: string): PagedRows<K>;
  /** Called after the last `rowsOf`. The backend may now delete its data for other operators. */
  opened(): void;
  close(): Promise<void>;
}
