import { createStorageNode } from "@quorate/file-system";
import { startLeaderlessNode } from "@quorate/leaderless-store";
import { Listeners } from "@quorate/runtime/internal";
import { join } from "node:path";
import { connectCoordination } from "./coordination.ts";
import type { ShardOptions } from "./create-shard.ts";
import { joiningOptions } from "./joined-parts.ts";
import type { KnownNodes } from "./known-nodes.ts";
import type { NodePart } from "./node-parts.ts";
import type { NodeStart } from "./node-processes.ts";
import type { ReportedPart } from "./node-report.ts";
import type { WatchedLog } from "./node-votes.ts";
import { ADDED_QUEUE, QUEUE } from "./part-list.ts";
import { backlogOf } from "./queue-backlog.ts";

/** Optional stores in addition to the shards. They must be the same on all nodes. */
export interface OptionalParts {
  /**
   * The names of leaderless stores, for clients of `@quorate/leaderless-store`. Every node accepts
   * their writes, even without a majority.
   *
   * @default none
   */
  readonly leaderless?: readonly string[];
  /**
   * Whether the nodes run a message queue, for `connectMessageQueue`. It cannot be enabled after
   * the first start.
   *
   * @default false
   */
  readonly queue?: boolean | undefined;
  /**
   * Whether the nodes store the blocks of a distributed file system. Its metadata is in the
   * coordination store.
   *
   * @default false
   */
  readonly files?: boolean | undefined;
}

/**
 * Creates the optional parts, keyed by name. Each name is also the part's subdirectory.
 *
 * @param logs receives each part that has voters, once it has started
 */
export function optionalParts(
  options: OptionalParts & NodeStart & Pick<ShardOptions, "fileSystem" | "joinedParts">,
  { transport, ids: nodes }: KnownNodes,
  logs: Map<string, WatchedLog>,
): ReadonlyMap<string, NodePart & ReportedPart> {
  const { bootstrap, fileSystem, joinedParts } = options;
  const parts = new Map<string, NodePart>();
  const add = (name: string, start: Start): void =>
    void parts.set(name, partOf(start, join(options.directory, name)));
  for (const name of options.leaderless ?? []) {
    add(name, (directory, onFailure) =>
      startLeaderlessNode({ name, directory, nodes, onFailure }, { transport, fileSystem }),
    );
  }
  if (options.queue) {
    add(QUEUE, async (directory, onFailure) => {
      const { createMessageQueue } = await import("@quorate/message-queue");
      // As with shards, the cluster's initial nodes leave `bootstrap` unset, so that Raft asks the
      // other voters whether an empty directory means data loss.
      const { nodeId } = transport;
      const { voters, isNew } = options.addedStores?.[ADDED_QUEUE] ?? { voters: options.voters };
      const isJoining =
        joinedParts.includes(QUEUE) || ((bootstrap || isNew) && !voters.includes(nodeId));
      const start = isJoining ? joiningOptions(nodeId, voters) : isNew && { bootstrap: true };
      const queue = await createMessageQueue(
        { directory, voters, ...start },
        { transport, fileSystem },
      );
      queue.onFailure(onFailure);
      logs.set(QUEUE, queue.raft);
      return {
        stop: () => queue.close(),
        report: () => ({
          log: queue.raft.status(),
          explain: queue.raft.explain(),
          backlog: backlogOf(queue.metrics()),
        }),
      };
    });
  }
  if (options.files) {
    add("files", async (directory, onFailure) => {
      const kv = connectCoordination(nodes, transport);
      const node = createStorageNode({ directory }, { kv, transport, fileSystem });
      let isStopping = false;
      // Not awaited: it needs the coordination store, which needs this node to finish starting.
      node.start().catch((error: Error) => isStopping || onFailure(error));
      return {
        stop: async () => {
          isStopping = true;
          await Promise.all([node.stop(), kv.stop()]);
        },
      };
    });
  }
  return parts;
}

type Start = (
  directory: string,
  onFailure: (error: Error) => void,
) => Promise<ReportedPart & { stop(): Promise<void> }>;

function partOf(start: Start, directory: string): NodePart & ReportedPart {
  const listeners = new Listeners<[error: Error]>();
  let started: ReturnType<Start> | undefined;
  let running: ReportedPart | undefined;
  return {
    report: () => running?.report?.(),
    start: async () => {
      started ??= start(directory, (error) => listeners.emit(error));
      running = await started;
    },
    // A start failure has already been reported by `start`.
    stop: async () => (await started?.catch(() => undefined))?.stop(),
    onFailure: (listener) => listeners.add(listener),
  };
}
