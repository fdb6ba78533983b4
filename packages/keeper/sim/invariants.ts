// What holds for the replicated state between any two entries of the log.
import assert from "node:assert/strict";
import type { KeeperState } from "../src/core/state.ts";
import { BUILT_IN, CONTAINER, isValidPath, parentOf, sizeOf } from "../src/core/tree.ts";

export function checkInvariants({ tree, sessions, zxid, restore }: KeeperState): void {
  for (const path of BUILT_IN) assert(tree.nodes.has(path), `${path} is missing`);
  const counted = { bytes: 0, children: 0, owned: 0 };
  for (const [path, node] of tree.nodes) {
    const { owner, czxid, mzxid, pzxid } = node;
    const children = tree.childrenOf(path).size;
    counted.bytes += sizeOf(path, node);
    counted.children += children;
    counted.owned += Number(owner !== 0);
    assert(isValidPath(path), `${path} is not a valid path`);
    assert(owner <= 0 || sessions.has(owner), `${path} has outlived its session`);
    assert(owner <= 0 || children === 0, `${path} is ephemeral and has children`);
    assert(owner === 0 || tree.ownedBy(owner).has(path), `the owner of ${path} does not list it`);
    assert(czxid <= Math.min(mzxid, pzxid), `${path} changed before it was created`);
    // A restore sets the zxid in its last step.
    assert(!restore.isFinished || Math.max(mzxid, pzxid) <= zxid, `${path} is ahead of the zxid`);
    assert(
      BUILT_IN.includes(path) || children <= node.createdChildren,
      `${path} has more children than its sequence counter`,
    );
    if (path === "/") continue;
    const parent = tree.nodes.get(parentOf(path));
    assert(parent && tree.childrenOf(parentOf(path)).has(path), `no parent lists ${path}`);
    assert(czxid <= parent.pzxid, `the parent of ${path} has missed its creation`);
  }
  const owners = [CONTAINER, ...sessions.keys()];
  const owned = owners.reduce((sum, owner) => sum + tree.ownedBy(owner).size, 0);
  assert.equal(counted.bytes, tree.bytes, "the tree's size is wrong");
  assert.equal(counted.children, tree.nodes.size - 1, "a znode lists a child that does not exist");
  assert.equal(counted.owned, owned, "an owner lists a znode that is not its own");
  const connections = new Set([...sessions.values()].map(({ connection }) => connection));
  assert.equal(connections.size, sessions.size, "a connection has two sessions");
  assert(restore.isFinished || sessions.size === 0, "a session exists during a restore");
}
