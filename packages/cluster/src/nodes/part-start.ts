import type { JoinedCluster } from "./joined-cluster.ts";
import type { NodeAddresses } from "./known-nodes.ts";

/** The startup arguments of a part in a local cluster. */
export interface PartStart<S = unknown> extends Pick<
  JoinedCluster<S>,
  "id" | "settings" | "priority" | "directory"
> {
  readonly clusterId: string;
  readonly nodes: NodeAddresses;
  /** Whether the part listens for requests from other processes. @default false */
  readonly isCalled?: boolean;
  /** Whether the nodes' files are encrypted. @default false */
  readonly isEncrypted?: boolean;
}

/**
 * Returns the command-line argument of a part. Its field names are fixed, because a supervisor
 * restarts its parts with whichever release is installed by then.
 */
export function encodePartStart({ directory, ...start }: PartStart): string {
  return JSON.stringify({ ...start, folder: directory });
}

/** Further fields of the argument are returned too. */
export function decodePartStart(json: string): PartStart {
  const { folder, ...start } = JSON.parse(json) as Omit<PartStart, "directory"> & {
    readonly folder: string;
  };
  return { ...start, directory: folder };
}
