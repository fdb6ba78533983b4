import { join } from "node:path";
import { FileSystemError } from "@quorate/runtime";
import { Listeners } from "@quorate/runtime/internal";
import type { Unsubscribe } from "@quorate/transport";
import { WalError } from "@quorate/wal";
import type { SupervisedProcess } from "../supervisor/supervised-process.ts";

/**
 * A component of a node: a replica of a shard, of the configuration register or of another store.
 */
export interface NodePart {
  start(): Promise<void>;
  stop(): Promise<void>;
  /** Calls `listener` once if the part stops because of an error. */
  onFailure(listener: (error: Error) => void): Unsubscribe;
}

/** Corrupt or missing data that a node found at startup. The node leaves the files unchanged. */
export interface NodeDamage {
  /** The name of the affected part, such as a shard or the configuration. */
  readonly part: string;
  /** The part's subdirectory, which other parts may share. A repair quarantines it. */
  readonly folder: string;
  /** The corrupt file, or the part's directory if no single file can be named. */
  readonly file: string;
  /** A human-readable description of the problem. */
  readonly reason: string;
}

/** The `reason` of a part whose directory is missing. */
export const GONE = "its data is gone";

/** The parts of one node, which start, fail and stop together. */
export class NodeParts {
  readonly #directory: string;
  readonly #parts: Map<string, NodePart>;
  readonly #directoryOf: (part: string) => string;
  readonly #failures: Error[] = [];
  readonly #listeners = new Listeners<[error: Error]>();

  /**
   * @param directory the node's data directory
   * @param directoryOf returns a part's subdirectory. Parts that share one are corrupt together.
   */
  constructor(
    directory: string,
    parts: ReadonlyMap<string, NodePart>,
    directoryOf: (part: string) => string = (part) => part,
  ) {
    this.#directory = directory;
    this.#parts = new Map(parts);
    this.#directoryOf = directoryOf;
    // Subscribes before the start, because a part can fail while others still read their logs.
    for (const part of parts.values()) part.onFailure((error) => this.#failed(error));
  }

  /**
   * Starts all parts and resolves with the corrupt ones. If there are any, all parts are stopped: a
   * disk that corrupted one file cannot be trusted with the others.
   */
  start(): Promise<readonly NodeDamage[]> {
    return this.#startAll([...this.#parts]);
  }

  /** Starts another part while the others run. Corruption is handled as in `start`. */
  add(name: string, part: NodePart): Promise<readonly NodeDamage[]> {
    this.#parts.set(name, part);
    part.onFailure((error) => this.#failed(error));
    return this.#startAll([[name, part]]);
  }

  async #startAll(parts: readonly [string, NodePart][]): Promise<readonly NodeDamage[]> {
    const starts = parts.map(([name, part]) => this.#start(name, part));
    const found = (await Promise.all(starts)).filter((damage) => damage !== undefined);
    if (found.length > 0) await this.stop();
    return [...this.#parts.keys()].flatMap((name) => {
      const own = found.find(({ part }) => part === name);
      const shared = found.find(({ folder }) => folder === this.#directoryOf(name));
      return own ?? (shared ? { ...shared, part: name } : []);
    });
  }

  async stop(): Promise<void> {
    await Promise.all([...this.#parts.values()].map((part) => part.stop()));
  }

  /** Calls `listener` once for each part that fails, including parts that have already failed. */
  onFailure(listener: (error: Error) => void): Unsubscribe {
    const unsubscribe = this.#listeners.add(listener);
    for (const failure of this.#failures) listener(failure);
    return unsubscribe;
  }

  async #start(name: string, part: NodePart): Promise<NodeDamage | undefined> {
    try {
      await part.start();
      return undefined;
    } catch (error) {
      const subdirectory = this.#directoryOf(name);
      const damage = damageOf(join(this.#directory, subdirectory), error);
      if (damage) return { part: name, folder: subdirectory, ...damage };
      throw error;
    }
  }

  #failed(error: Error): void {
    this.#failures.push(error);
    this.#listeners.emit(error);
  }
}

/** Extracts the corruption that a start error reports. Returns undefined for other errors. */
function damageOf(
  directory: string,
  error: unknown,
): Pick<NodeDamage, "file" | "reason"> | undefined {
  if (
    !(error instanceof Error && "code" in error) ||
    error.code !== "damaged" ||
    error instanceof FileSystemError
  )
    return undefined;
  const { message: reason } = error;
  const log = error instanceof WalError ? error : error.cause;
  const isWalError = log instanceof WalError && log.directory !== undefined;
  const file = isWalError ? join(log.directory, log.segment ?? "") : directory;
  return { file, reason };
}

/** Returns the corruption that made a node's process halt, or an empty list. */
export function damagesOf({ halted }: Pick<SupervisedProcess, "halted">): readonly NodeDamage[] {
  return (halted ?? []) as readonly NodeDamage[];
}

/** Returns true if a node has halted only because data is missing, and none of it is corrupt. */
export function hasLostData(node: Pick<SupervisedProcess, "halted">): boolean {
  const damages = damagesOf(node);
  return damages.length > 0 && damages.every(({ reason }) => reason === GONE);
}

/** Describes on one line each corrupt file, the parts that it affects and the reason. */
export function describeDamages(damages: readonly NodeDamage[]): string {
  return [...new Set(damages.map(({ file }) => file))]
    .map((file) => {
      const affected = damages.filter((damage) => damage.file === file);
      const parts = affected.map(({ part }) => part);
      const are = parts.length === 1 ? "is" : "are";
      return `${parts.join(", ")} ${are} damaged in ${file} (${affected[0]?.reason})`;
    })
    .join("; ");
}
