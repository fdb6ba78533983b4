import { pause } from "@quorate/runtime";
import { holdersOf, type Member } from "./core/placement.ts";
import { DfsError } from "./dfs-error.ts";
import type { NodeCalls } from "./node-calls.ts";
import type { Store } from "./store.ts";

export interface NodeHealth extends Member {
  /** Whether it has not answered just now. */
  readonly isDead: boolean;
  /** Of the copies that it has. */
  readonly bytes: number;
}

/** Numbers of blocks, with those of removed files that are not freed yet. */
export interface Health {
  readonly blocks: number;
  /** Without a sound copy on a node that answers. */
  readonly missing: number;
  /** With fewer than their files ask for. */
  readonly tooFew: number;
  /** With a copy that was found damaged, and is not replaced yet. */
  readonly corrupt: number;
  readonly nodes: readonly NodeHealth[];
}

const LOOK_EVERY_MS = 250;

export async function healthOf(store: Store, calls: NodeCalls): Promise<Health> {
  const asked = (await store.members()).map(async (member) => {
    const status = await calls.statusOf(member.name);
    return { ...member, isDead: !status, isFull: status?.isFull ?? false, bytes: 0 };
  });
  const health = { blocks: 0, missing: 0, tooFew: 0, corrupt: 0, nodes: await Promise.all(asked) };
  for await (const { value: block } of store.blocks.all()) {
    const { length: sound } = holdersOf(block, health.nodes);
    health.blocks++;
    if (sound === 0) health.missing++;
    else if (sound < block.wanted) health.tooFew++;
    if (block.copies.some(({ isDamaged }) => isDamaged)) health.corrupt++;
    for (const each of health.nodes)
      if (block.copies.some(({ node }) => node === each.name)) each.bytes += block.length;
  }
  return health;
}

/** The other nodes do the work, and go on if this call does not. */
export async function drain(
  store: Store,
  calls: NodeCalls,
  name: string,
  signal: AbortSignal | undefined,
): Promise<void> {
  const { clock } = store.world;
  await store.commit([store.nodes.has(name)], [store.draining.put(name, true)]);
  if (!(await store.draining.get(name)).value)
    throw new DfsError("not-found", `there is no storage node ${name}`);
  for await (const { name: id, value } of store.blocks.all()) {
    const endMs = clock.now() + store.options.graceMs;
    for (let block = value; block.copies.some(({ node }) => node === name);) {
      signal?.throwIfAborted();
      const others = (await store.members()).filter(({ isDraining }) => !isDraining);
      if (others.length === 0 || clock.now() > endMs) {
        throw new DfsError(
          "unavailable",
          `${name} is not drained: too few other nodes have taken block ${id}`,
        );
      }
      calls.hint(
        others.map((each) => each.name),
        [id],
      );
      block = (await store.blocks.get(id)).value ?? { ...block, copies: [] };
      if (block.copies.some(({ node }) => node === name))
        await pause(clock, LOOK_EVERY_MS, [signal]);
    }
  }
  if (await store.commit([store.draining.has(name)], [store.nodes.remove(name)])) return;
  throw new DfsError("unavailable", `${name} is not drained: it was admitted again meanwhile`);
}
