import type { Member, MemberMetrics } from "@quorate/replication/member";
import type { LeaderLink } from "../client/leader-link.ts";
import type { MessageQueue } from "../message-queue.ts";
import type { QueueMetrics } from "./node-metrics.ts";

type MemberMethod = "members" | "leave" | "remove" | "health" | "reloadTls";

/** A node that was started with `listen`. It has the methods of every node with an address. */
export interface QueueNode extends MessageQueue, Pick<Member, "address" | MemberMethod> {
  metrics(): MemberMetrics & QueueMetrics;
  /** Same as `onFailure`. */
  onError(listener: (error: Error) => void): () => void;
}

export function asQueueNode(queue: MessageQueue, link: LeaderLink, member: Member): QueueNode {
  const methods: Omit<QueueNode, keyof MessageQueue> = {
    address: member.address,
    members: () => member.members(),
    remove: async (address, options) => {
      await member.remove(address, options);
      if (!member.health().isAlive) await closeAfterLeaving();
    },
    leave: (options) => member.leave(options).then(closeAfterLeaving),
    health: () => member.health(),
    reloadTls: (tls) => member.reloadTls(tls),
    onError: (listener) => queue.onFailure(listener),
  };
  // The queue includes the metrics of its member. Like the other methods, this one needs no `this`.
  const metrics = queue.metrics.bind(queue) as QueueNode["metrics"];
  /** The transport has stopped, so workers and publishers must not wait for responses. */
  function closeAfterLeaving(): Promise<void> {
    link.close("the node has left its queue");
    return queue.close();
  }
  return Object.assign(queue, methods, { metrics });
}
