import { join } from "node:path";
import { restoreKeyed } from "../../src/core/state/keyed-layers.ts";
import { KeyedRows } from "../../src/core/state/keyed-rows.ts";
import type { OperatorLayer, RowLog } from "../../src/core/state/layer.ts";
import type { StateMigrations } from "../../src/core/state/migrations.ts";
import type { Filling } from "../../src/core/state/row-store.ts";
import type { OpenState } from "../../src/core/state/state-backend.ts";
import { KeyTimers } from "../../src/core/state/key-timers.ts";
import { lmdbState } from "../../src/lmdb.ts";
import { v8Codec } from "../../src/checkpoint/v8-codec.ts";

export const KEY_GROUPS = 16;

export interface StateOptions {
  /** The state directory, or `undefined` for state in memory. */
  readonly directory?: string | undefined;
  readonly names?: readonly string[];
  /** Lets large lists be stored in parts. */
  readonly holds?: "entries";
  readonly migrations?: StateMigrations;
  readonly maxRowsInMemory?: number;
  readonly subtask?: number;
  readonly subtasks?: number;
}

interface LoggedLayer extends OperatorLayer {
  readonly log?: RowLog;
}

/** The state of one operator in one subtask, for one run. */
export class State {
  readonly rows: KeyedRows<string>;
  readonly timers: KeyTimers<string>;
  /** Number of key groups that the restore read from layers. */
  readonly groupsRead: number;
  readonly watermarkMs: number;
  readonly #open: OpenState | undefined;
  readonly #fillings: Filling[] = [];

  constructor(layers: readonly LoggedLayer[], options: StateOptions = {}) {
    const { directory, names = ["one", "two"], migrations = {}, maxRowsInMemory = 3 } = options;
    const { subtask = 0, subtasks = 1 } = options;
    this.#open =
      directory === undefined
        ? undefined
        : lmdbState({ directory, maxRowsInMemory }).open({
            subtask,
            subtasks,
            keyGroups: KEY_GROUPS,
            codec: v8Codec,
          });
    this.rows = new KeyedRows(this.#open?.rowsOf<string>("op"));
    this.rows.migrations = migrations;
    for (const name of names) this.rows.declare(name, options.holds);
    this.timers = new KeyTimers(this.rows);
    let groupsRead = 0;
    const watched = layers.map(({ groups, ...rest }) => {
      return { ...rest, groups: new WatchedMap(groups, () => void groupsRead++) };
    });
    this.watermarkMs = restoreKeyed(this.rows, this.timers, watched, v8Codec, (filling) => {
      this.#fillings.push(filling);
    });
    this.groupsRead = groupsRead;
  }

  /** Completes a restore from a changelog. */
  async fill(): Promise<void> {
    for (const filling of this.#fillings) {
      let wanted = filling.next();
      while (!wanted.done) wanted = filling.next(await wanted.value.read());
    }
  }

  /** Each key's states by name, independent of their declaration order. */
  get contents(): readonly string[] {
    const { names } = this.rows;
    return [...this.rows]
      .map(({ key, slots, timers }) => {
        const values = slots
          .map((value, at) => [names[at], value])
          .filter(([, value]) => value !== undefined);
        const byName = values.toSorted(([one], [other]) =>
          (one as string) < (other as string) ? -1 : 1,
        );
        return JSON.stringify([
          key,
          byName,
          timers.map(({ timeMs, sequence }) => [timeMs, sequence]),
        ]);
      })
      .toSorted();
  }

  put(key: string, name: string, value: unknown): void {
    this.rows.select(key);
    const slot = this.rows.names.indexOf(name);
    if (slot >= 0) this.rows.put(slot, value);
  }

  /** Closes without a checkpoint, which approximates a killed process. */
  async close(): Promise<void> {
    await this.#open?.close();
  }
}

export function fileOf(directory: string, subtask = 0): string {
  return join(directory, `subtask-${subtask}`);
}

class WatchedMap<K, V> extends Map<K, V> {
  readonly #onRead: () => void;

  constructor(of: ReadonlyMap<K, V>, onRead: () => void) {
    super();
    for (const [key, value] of of) super.set(key, value);
    this.#onRead = onRead;
  }

  override *values(): MapIterator<V> {
    for (const value of super.values()) {
      this.#onRead();
      yield value;
    }
  }
}
