import { pause } from "@quorate/runtime";
import { unsupportedRelease } from "@quorate/runtime/internal";
import { type Block, holdersOf, type Member } from "./core/placement.ts";
import { DfsError } from "./dfs-error.ts";
import { DiskCheck } from "./disk-check.ts";
import type { NodeCalls } from "./node-calls.ts";
import { type Store, tombstonePrefix } from "./store.ts";

/** The state of one storage node. */
export interface NodeHealth extends Member {
  /** Whether the node failed to respond during this call. */
  readonly isDead: boolean;
  /** Total size of the replicas that the metadata lists on this node, unless found absent. */
  readonly bytes: number;
  /**
   * Number of blocks that the node retains although the metadata does not list them, typically
   * after a restore. Absent if there are none. See `purgeOrphans`.
   */
  readonly orphans?: number;
  /** Why the node cannot store replicas, such as a full disk or a deleted directory. */
  readonly problem?: string;
  /**
   * Set, together with `isDead` and `problem`, if the node runs an unsupported release that cannot
   * check its disk. Its replicas are not counted.
   */
  readonly isUnchecked?: true;
}

/** Block counts, which include removed files until their blocks are freed, and the nodes. */
export interface Health {
  readonly blocks: number;
  /** Blocks with no intact replica on the disk of a responding node. */
  readonly missing: number;
  /** Blocks with at least one such replica, but fewer than their file specifies. */
  readonly underReplicated: number;
  /** Blocks with a replica that was found corrupt or unreadable and has not been replaced yet. */
  readonly corrupt: number;
  readonly nodes: readonly NodeHealth[];
}

const POLL_INTERVAL_MS = 250;

export async function healthOf(store: Store, calls: NodeCalls): Promise<Health> {
  const nodes = await Promise.all((await store.members()).map((member) => probe(calls, member)));
  const checkable = nodes.filter(({ isDead }) => !isDead);
  const check = new DiskCheck(
    store,
    calls,
    checkable.map(({ name }) => name),
  );
  const health = { blocks: 0, missing: 0, underReplicated: 0, corrupt: 0, nodes };
  for await (const { recorded, present } of check.blocks()) {
    for (const node of nodes) {
      node.isDead ||= check.failed.has(node.name);
      if (isOn(present, node.name)) node.bytes += present.length;
    }
    const intact = holdersOf(present, nodes).length;
    health.blocks++;
    if (intact === 0) health.missing++;
    else if (intact < recorded.wanted) health.underReplicated++;
    if (recorded.copies.some(({ isDamaged }) => isDamaged)) health.corrupt++;
  }
  return health;
}

async function probe(
  calls: NodeCalls,
  member: Member,
): Promise<NodeHealth & { isDead: boolean; bytes: number }> {
  const status = await calls.statusOf(member.name);
  if (status && !status.checksDisk) {
    const problem = unsupportedRelease(`node "${member.name}"`);
    return { ...member, isDead: true, isUnchecked: true, bytes: 0, problem };
  }
  const { isFull = false, orphans = 0, problem } = status ?? {};
  return {
    ...member,
    isDead: !status,
    isFull,
    bytes: 0,
    ...(orphans > 0 && { orphans }),
    ...(problem !== undefined && { problem }),
  };
}

/** Marks a node as draining and waits. The other nodes move the replicas, even if this call fails. */
export async function drain(
  store: Store,
  calls: NodeCalls,
  name: string,
  signal: AbortSignal | undefined,
): Promise<void> {
  const { clock } = store.dependencies;
  await store.commit([store.nodes.exists(name)], [store.draining.put(name, true)]);
  if (!(await store.draining.get(name)).value)
    throw new DfsError("not-found", `unknown storage node ${name}`);
  for await (const { name: id, value } of store.blocks.all()) {
    const deadlineMs = clock.now() + store.options.graceMs;
    for (let block: Block | undefined = value; isOn(block, name);) {
      signal?.throwIfAborted();
      const members = await store.members();
      const others = members.filter(({ isDraining }) => !isDraining).map((each) => each.name);
      if (others.length === 0 || clock.now() > deadlineMs) {
        throw new DfsError(
          "unavailable",
          `${name} is not drained, because too few other nodes have a replica of block ${id}; add or restart nodes and retry`,
        );
      }
      calls.hint(others, [id]);
      block = (await store.blocks.get(id)).value;
      if (isOn(block, name)) await pause(clock, POLL_INTERVAL_MS, [signal]);
    }
  }
  // Evidence for removing the node: no record lists it, and while it is draining none can add it.
  const removals = [store.nodes.remove(name), store.tombstones.removeAll(tombstonePrefix(name))];
  if (await store.commit([store.draining.exists(name)], removals)) return;
  throw new DfsError("unavailable", `${name} is not drained, because it was admitted concurrently`);
}

/** Purges on all nodes concurrently, so that one unreachable node does not block the others. */
export async function purgeOrphans(store: Store, calls: NodeCalls): Promise<number> {
  let purged = 0;
  const purges = (await store.members()).map(async ({ name }) => {
    for (;;) {
      const count = Number(String(await calls.call(name, { kind: "purge" })));
      if (!(count > 0)) return;
      purged += count;
    }
  });
  for (const result of await Promise.allSettled(purges))
    if (result.status === "rejected") throw result.reason;
  return purged;
}

function isOn(block: Block | undefined, name: string): boolean {
  return block?.copies.some(({ node }) => node === name) ?? false;
}
