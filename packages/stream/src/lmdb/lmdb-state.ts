import { makeDirectoriesSync } from "@quorate/runtime/internal";
import { is, type OptionRules, required } from "@quorate/runtime/options/internal";
import { createHash } from "node:crypto";
import { readdirSync, rmdirSync } from "node:fs";
import { join } from "node:path";
import type { Key } from "../core/state/key-groups.ts";
import type { PagedRows } from "../core/state/row-store.ts";
import type { OpenState, StateBackend, StatePlace } from "../core/state/state-backend.ts";
import { StreamError, validate } from "../base/stream-error.ts";
import { removeEnvironment, stateFailed } from "./environment.ts";
import { MAX_KEY_GROUPS } from "./key-bytes.ts";
import { PagedRowsInFile } from "./paged-rows.ts";
import { RowFile } from "./row-file.ts";

export interface LmdbStateOptions {
  /**
   * Directory for the state files, on a local disk. Each pipeline needs its own. It is
   * created if missing.
   */
  readonly directory: string;
  /**
   * Maximum number of rows in memory per operator and subtask; an integer of at least 1. A row is
   * one key with all its states. At the limit, the least recently used rows are evicted, and
   * written to the file if they have changed.
   *
   * @default 100000
   */
  readonly maxRowsInMemory?: number;
}

type Settings = Required<LmdbStateOptions>;

const RULES: OptionRules<LmdbStateOptions> = {
  directory: required(is.nonEmptyString),
  maxRowsInMemory: is.integer({ min: 1 }),
};

/**
 * @param module The URL of the module that exports `lmdbState`.
 * @throws {StreamError} `invalid-option`
 */
export function lmdbBackend(given: LmdbStateOptions, module: string): StateBackend {
  const { directory, maxRowsInMemory = 100_000 } = validate.options("lmdbState", given, RULES);
  const options = { directory, maxRowsInMemory };
  return {
    module,
    exportName: "lmdbState",
    options,
    open: (place) => new LmdbState(options, place),
  };
}

/** Maximum number of characters of an operator's ID in a file name. */
const NAME_CHARACTERS = 100;
const HASH_DIGITS = 16;
/** The names that this backend creates. Nothing else in its directory is ever deleted. */
const SUBTASK_DIRECTORY = /^subtask-(0|[1-9]\d*)$/;
const STATE_FILE = /^[\w-]*-[\da-f]{16}\.mdb$/;

class LmdbState implements OpenState {
  readonly #options: Settings;
  readonly #place: StatePlace;
  readonly #directory: string;
  readonly #files = new Map<string, Pick<RowFile<Key>, "close">>();

  constructor(options: Settings, place: StatePlace) {
    this.#options = options;
    this.#place = place;
    this.#directory = join(options.directory, `subtask-${place.subtask}`);
  }

  rowsOf<K extends Key>(operator: string): PagedRows<K> {
    const { keyGroups, codec, subtask, subtasks } = this.#place;
    if (keyGroups > MAX_KEY_GROUPS) {
      const message = `keyGroups must be at most ${MAX_KEY_GROUPS} with lmdbState, not ${keyGroups}`;
      throw new StreamError("invalid-option", message);
    }
    const { maxRowsInMemory: maxRows } = this.#options;
    const name = fileNameOf(operator);
    const file = new RowFile<K>(join(this.#directory, name), keyGroups);
    this.#files.set(name, file);
    return new PagedRowsInFile({ file, codec, keyGroups, subtask, subtasks, maxRows });
  }

  /** Deletes the files of operators and subtasks that the pipeline no longer has. */
  opened(): void {
    const { directory } = this.#options;
    const { subtask, subtasks } = this.#place;
    try {
      makeDirectoriesSync(this.#directory, 0o700);
      removeStateFiles(this.#directory, new Set(this.#files.keys()));
      if (subtask > 0) return;
      for (const entry of readdirSync(directory, { withFileTypes: true })) {
        const match = SUBTASK_DIRECTORY.exec(entry.name);
        if (!match || !entry.isDirectory() || Number(match[1]) < subtasks) continue;
        const unused = join(directory, entry.name);
        removeStateFiles(unused);
        if (readdirSync(unused).length === 0) rmdirSync(unused);
      }
    } catch (cause) {
      throw stateFailed(directory, "cannot be read or written", cause);
    }
  }

  async close(): Promise<void> {
    await Promise.all([...this.#files.values()].map((file) => file.close()));
  }
}

function removeStateFiles(directory: string, inUse: ReadonlySet<string> = new Set()): void {
  for (const name of readdirSync(directory)) {
    if (STATE_FILE.test(name) && !inUse.has(name)) removeEnvironment(join(directory, name));
  }
}

/** A readable name plus a hash, which makes it unique even on case-insensitive file systems. */
function fileNameOf(operator: string): string {
  const hash = createHash("sha256").update(Buffer.from(operator, "utf16le")).digest("hex");
  const name = operator.replaceAll(/[^\w-]/g, "_").slice(0, NAME_CHARACTERS);
  return `${name}-${hash.slice(0, HASH_DIGITS)}.mdb`;
}
