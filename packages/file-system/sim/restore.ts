import { type KeyValue, put, remove, withPrefix } from "@quorate/kv";
import type { SwarmContext } from "@quorate/simulation";
import assert from "node:assert/strict";
import { uploadOf } from "../src/core/entries.ts";
import { hasCode } from "../src/dfs-error.ts";
import { type Dependencies, Store } from "../src/store.ts";
import { type Machine, OPTIONS, pendingMaintenance, replicasOn } from "./machine.ts";

/** All metadata at one revision. */
export type Backup = readonly KeyValue[];

const ALL_KEYS = withPrefix("fs/");
const MAX_POLLS = 40;

export async function takeBackup({ kv }: Dependencies): Promise<Backup> {
  return (await kv.range(ALL_KEYS)).kvs;
}

/**
 * Stops the settled nodes, replaces the metadata with a backup, and restarts them. Every block that
 * was in use must survive: fully replicated if the backup lists it, and as an orphan if not.
 */
export async function restoreAndCheck(
  context: SwarmContext<Machine>,
  metadata: Dependencies,
  backup: Backup,
): Promise<void> {
  const { world, nodes, random } = context;
  const store = new Store(OPTIONS, metadata);
  const survivors = new Set<string>();
  for await (const { name } of store.blocks.all()) survivors.add(name);
  for (const node of nodes) node.kill();
  await world.sleep(OPTIONS.timeoutMs);
  await store.commit([], [remove(ALL_KEYS)]);
  await Promise.all(backup.map(({ key, value }) => store.commit([], [put(key, value)])));

  // Uploads that were in progress during the backup are aborted, and their blocks are freed.
  for await (const { name: upload } of store.uploads.all())
    for (const block of survivors) if (uploadOf(block) === upload) survivors.delete(block);
  const orphans = new Set(survivors);
  for await (const { name, value } of store.blocks.all()) {
    if (!orphans.delete(name) || random.next() < 0.5) continue;
    // The record becomes what it would be if every disk had been replaced since the backup.
    const copies = value.copies.map(({ node }) => ({ node, token: store.randomId() }));
    await store.commit([], [store.blocks.put(name, { ...value, copies })]);
    context.cover("re-registered");
  }

  const machines = await Promise.all(nodes.map((node) => node.start()));
  await world.sleep(2 * OPTIONS.graceMs);
  for (let polls = 1; ; polls++) {
    const pending = await pendingMaintenance(machines, (block) => survivors.has(block)).catch(
      (error: unknown) => (hasCode(error, "unavailable") ? "metadata" : Promise.reject(error)),
    );
    if (pending === undefined) break;
    assert(polls < MAX_POLLS, `after the restore, the run still waits for ${pending}`);
    await world.sleep(1_000);
  }
  const files = (await Promise.all(machines.map(({ disk }) => replicasOn(disk)))).flat();
  for (const orphan of orphans) {
    const count = files.filter(({ block }) => block === orphan).length;
    assert(count >= 2, `the restore erased replicas of block ${orphan}`);
    context.cover("orphan retained");
  }
}
