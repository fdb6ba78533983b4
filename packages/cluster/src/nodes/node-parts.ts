import { join } from "node:path";
import { FileSystemError, Listeners } from "@quorate/runtime";
import type { Unsubscribe } from "@quorate/transport";
import { WalError } from "@quorate/wal";
import type { SupervisedProcess } from "../supervisor/supervised-process.ts";

/**
 * What a node is made of: a member of each shard, and of the configuration's register, and copies of other stores.
 *
 * @internal
 */
export interface NodePart {
  start(): Promise<void>;
  stop(): Promise<void>;
  /** Told once if it had to stop by itself. */
  onFailure(listener: (error: Error) => void): Unsubscribe;
}

/** Data of a node that is not what was written there. The node did not change it. */
export interface NodeDamage {
  /** What it belongs to: a shard, or the configuration. */
  readonly part: string;
  /** Where the data of the part is, in the node's folder, and perhaps that of others; a repair sets it aside. */
  readonly folder: string;
  /** The damaged file; the part's folder where no single file is. */
  readonly file: string;
  /** What is wrong, in words. */
  readonly reason: string;
}

/**
 * The parts of one node, which start, fail and stop together.
 *
 * @internal
 */
export class NodeParts {
  readonly #directory: string;
  readonly #parts: ReadonlyMap<string, NodePart>;
  readonly #folderOf: (part: string) => string;
  readonly #failures: Error[] = [];
  readonly #listeners = new Listeners<[error: Error]>();

  /**
   * @param directory of the node
   * @param folderOf where in it each part has its data; those of one folder are damaged together
   */
  constructor(
    directory: string,
    parts: ReadonlyMap<string, NodePart>,
    folderOf: (part: string) => string = (part) => part,
  ) {
    this.#directory = directory;
    this.#parts = parts;
    this.#folderOf = folderOf;
    // From the beginning: a part may fail while others are still reading their logs.
    for (const part of parts.values()) part.onFailure((error) => this.#failed(error));
  }

  /**
   * Starts all parts. Resolves with what is damaged. If anything is, no part takes part any more: a node whose disk
   * lies in one file is not to be believed in the others.
   */
  async start(): Promise<readonly NodeDamage[]> {
    const starts = [...this.#parts].map(([name, part]) => this.#start(name, part));
    const found = (await Promise.all(starts)).filter((damage) => damage !== undefined);
    if (found.length > 0) await this.stop();
    return [...this.#parts.keys()].flatMap((name) => {
      const own = found.find(({ part }) => part === name);
      const shared = found.find(({ folder }) => folder === this.#folderOf(name));
      return own ?? (shared ? { ...shared, part: name } : []);
    });
  }

  async stop(): Promise<void> {
    await Promise.all([...this.#parts.values()].map((part) => part.stop()));
  }

  /** Told once for each part that had to stop by itself, also of those that did so before the call. */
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
      const folder = this.#folderOf(name);
      const damage = damageOf(join(this.#directory, folder), error);
      if (damage) return { part: name, folder, ...damage };
      throw error;
    }
  }

  #failed(error: Error): void {
    this.#failures.push(error);
    this.#listeners.emit(error);
  }
}

/** What an error of a part's start says of damage; undefined when it is of another kind. */
function damageOf(folder: string, error: unknown): Pick<NodeDamage, "file" | "reason"> | undefined {
  if (
    !(error instanceof Error && "code" in error) ||
    error.code !== "damaged" ||
    error instanceof FileSystemError
  )
    return undefined;
  const { message: reason } = error;
  const log = error instanceof WalError ? error : error.cause;
  const isOfLog = log instanceof WalError && log.directory !== undefined;
  const file = isOfLog ? join(log.directory, log.segment ?? "") : folder;
  return { file, reason };
}

/**
 * Why the process of a node has halted; empty while it has not.
 *
 * @internal
 */
export function damagesOf({ halted }: Pick<SupervisedProcess, "halted">): readonly NodeDamage[] {
  return (halted ?? []) as readonly NodeDamage[];
}

/**
 * In one line: every damaged file, whose it is, and why.
 *
 * @internal
 */
export function damagesInWords(damages: readonly NodeDamage[]): string {
  return [...new Set(damages.map(({ file }) => file))]
    .map((file) => {
      const of = damages.filter((damage) => damage.file === file);
      const parts = of.map(({ part }) => part);
      const are = parts.length === 1 ? "is" : "are";
      return `${parts.join(", ")} ${are} damaged in ${file} (${of[0]!.reason})`;
    })
    .join("; ");
}
