import { ReplicationError } from "@quorate/replication";
import { namesIn } from "@quorate/replication/internal";
import { type FileSystem, makeDurableDirectory } from "@quorate/runtime";

const PREFIX = "log-";

/**
 * An empty file in `hard-state/`, named after the ID of the write-ahead log. Without it, a node
 * that has lost only `log/` would look new, and could start an empty cluster.
 */
export class LogWitness {
  readonly #directory: string;
  readonly #fileSystem: FileSystem;
  #name: string | undefined;

  /** @param directory The node's data directory. */
  constructor(directory: string, fileSystem: FileSystem) {
    this.#directory = directory;
    this.#fileSystem = fileSystem;
  }

  /**
   * Call it before the log is opened, which would create a missing one.
   *
   * @throws {ReplicationError} `damaged`.
   */
  async requireLog(): Promise<void> {
    this.#name = (await this.#list("hard-state")).find((name) => name.startsWith(PREFIX));
    if (!this.#name || (await this.#list("log")).some((name) => name.endsWith(".wal"))) return;
    throw new ReplicationError(
      "damaged",
      `${this.#directory}/log is missing or empty, but the node has had a log. ` +
        "If it voted without it, acknowledged commands could be lost",
    );
  }

  /**
   * Compares the ID of the open log, or records it.
   *
   * @throws {ReplicationError} `wrong-directory`.
   */
  async confirm(logId: number | undefined): Promise<void> {
    const name = `${PREFIX}${logId}`;
    if (this.#name === name) return;
    if (this.#name) {
      const message = `${this.#directory}/log is not the log that this node has used`;
      throw new ReplicationError("wrong-directory", message);
    }
    const directory = `${this.#directory}/hard-state`;
    await makeDurableDirectory(this.#fileSystem, directory);
    const file = await this.#fileSystem.open(`${directory}/${name}`, { create: "new" });
    await file.close();
    await this.#fileSystem.syncDirectory(directory);
  }

  #list(part: string): Promise<string[]> {
    return namesIn(`${this.#directory}/${part}`, this.#fileSystem);
  }
}
