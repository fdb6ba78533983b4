import type { KvClient } from "@quorate/kv";
import type { FileSystem } from "@quorate/runtime";
import type { SupervisedProgram, Supervisor } from "../supervisor/supervised-program.ts";
import type { KnownNodes } from "./known-nodes.ts";

/**
 * The connection that a part has to its cluster, whether local or on several machines. A part is a
 * process that uses the nodes but is not one: a service or a background process.
 */
export interface JoinedCluster<S = unknown> {
  /** The name of this process. */
  readonly id: string;
  /** The application's settings, fixed when the cluster was created. */
  readonly settings: S;
  /** The nodes, and a started transport to them. */
  readonly nodes: KnownNodes;
  /** A client of the coordination store, for service registrations and locks. */
  readonly coordination: KvClient;
  /** The host at which other processes reach this one. */
  readonly host: string;
  /** Gateways prefer the healthy services with the lowest priority. @default 0 */
  readonly priority?: number | undefined;
  /** The data directory of this process. It may not exist yet. */
  readonly directory: string;
  /**
   * Returns the file system for that directory. It encrypts if the nodes' files are encrypted, and
   * then has to wait for the nodes to provide the key.
   */
  readonly files: () => Promise<FileSystem>;
  /** Sends a report to the supervisor. Does nothing when the part runs from a cluster file. */
  readonly report: Supervisor["report"];
  /** Logs an error that the process survives. */
  readonly warn: (error: unknown) => void;
  /** Exits with an error. The process is restarted. */
  readonly fail: Supervisor["fail"];
}

/**
 * The entry point of a service or background process. The caller owns `cluster`, and closes it
 * after stopping the program.
 */
export type Part<S> = (cluster: JoinedCluster<S>) => Promise<SupervisedProgram>;
