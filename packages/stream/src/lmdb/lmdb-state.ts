import { makeDirectoriesSync } from "@quorate/runtime";
import { createHash } from "node:crypto";
import { readdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { checkNumbers } from "../check-numbers.ts";
import type { Key } from "../core/state/key-groups.ts";
import type { PagedRows } from "../core/state/row-store.ts";
import type { OpenState, StateBackend, StatePlace } from "../core/state/state-backend.ts";
import { StreamError } from "../stream-error.ts";
import { removeEnvironment, stateFailed } from "./environment.ts";
import { PagedRowsInFile } from "./paged-rows.ts";
import { RowFile } from "./row-file.ts";

export interface LmdbStateOptions {
  /** Of this pipeline alone; made if it is not there. On a disk of this machine. */
  readonly folder: string;
  /**
   * Rows (keys with all their states) of each operator and subtask that are in memory at most, a whole
   * number from 1. When there is no room for one more, those that were not used for long leave, written
   * to the file if they have changed.
   *
   * @default 100000
   */
  readonly maxRowsInMemory?: number;
}

/** `module`: that of `stateBackend`. @throws {StreamError} `invalid-option` */
export function lmdbBackend(
  { folder, maxRowsInMemory = 100_000 }: LmdbStateOptions,
  module: string,
): StateBackend {
  checkNumbers({ maxRowsInMemory }, { from: 1, isWhole: true });
  if (folder === "") throw new StreamError("invalid-option", "folder must be the name of one");
  const options = { folder, maxRowsInMemory };
  return { module, options, open: (place) => new LmdbState(options, place) };
}

const SUBTASK = "subtask-";
const FILE = ".mdb";
/** Of a file's name. */
const NAME_CHARACTERS = 100;
const HASH_DIGITS = 16;

class LmdbState implements OpenState {
  readonly #options: Required<LmdbStateOptions>;
  readonly #place: StatePlace;
  readonly #dir: string;
  readonly #files = new Map<string, Pick<RowFile<Key>, "close">>();

  constructor(options: Required<LmdbStateOptions>, place: StatePlace) {
    this.#options = options;
    this.#place = place;
    this.#dir = join(options.folder, `${SUBTASK}${place.subtask}`);
  }

  rowsOf<K extends Key>(operator: string): PagedRows<K> {
    const { keyGroups, codec, subtask, subtasks } = this.#place;
    const { maxRowsInMemory: maxRows } = this.#options;
    const name = `${nameOf(operator)}${FILE}`;
    const file = new RowFile<K>(join(this.#dir, name), keyGroups);
    this.#files.set(name, file);
    return new PagedRowsInFile({ file, codec, keyGroups, subtask, subtasks, maxRows });
  }

  /** Removes files of operators that the pipeline has no more, and of subtasks that it has no more. */
  opened(): void {
    const { folder } = this.#options;
    const { subtask, subtasks } = this.#place;
    try {
      makeDirectoriesSync(this.#dir);
      for (const name of readdirSync(this.#dir)) {
        if (name.endsWith(FILE) && !this.#files.has(name)) removeEnvironment(join(this.#dir, name));
      }
      if (subtask > 0) return;
      for (const name of readdirSync(folder)) {
        const isGone = name.startsWith(SUBTASK) && !(Number(name.slice(SUBTASK.length)) < subtasks);
        if (isGone) rmSync(join(folder, name), { recursive: true, force: true });
      }
    } catch (cause) {
      throw stateFailed(folder, "cannot be read or written", cause);
    }
  }

  async close(): Promise<void> {
    await Promise.all([...this.#files.values()].map((file) => file.close()));
  }
}

/** A name for people, and what tells it from any other, on file systems that know no capitals, too. */
function nameOf(operator: string): string {
  const hash = createHash("sha256").update(Buffer.from(operator, "utf16le")).digest("hex");
  const name = operator.replaceAll(/[^\w-]/g, "_").slice(0, NAME_CHARACTERS);
  return `${name}-${hash.slice(0, HASH_DIGITS)}`;
}
