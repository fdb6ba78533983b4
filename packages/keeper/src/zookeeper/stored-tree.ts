// ZooKeeper's tree as its files describe it, and its translation into a keeper's znodes.
import type { Acl, AclEntry } from "../core/acl.ts";
import { CONTAINER, parentOf, type Znode } from "../core/tree.ts";
import { describePaths } from "../keeper-error.ts";

/** ZooKeeper stores the number of children ever created as its `cversion`. */
export interface StoredNode extends Omit<Znode, "acl" | "owner"> {
  /** Undefined if it is newer than the snapshot's table of ACLs. The log then has it. */
  readonly acl: Acl | undefined;
  /** 0, a session, `CONTAINER_OWNER`, or `TTL_OWNER` plus the TTL. */
  readonly owner: bigint;
}

export type StoredTree = Map<string, StoredNode>;

export const CONTAINER_OWNER: bigint = 1n << 63n;
export const TTL_OWNER: bigint = 0xffn << 56n;
const TTL_BITS = 40n;
const CONFIG = "/zookeeper/config";
const QUOTA_LIMITS = /^\/zookeeper\/quota\/.*\/zookeeper_limits$/;
/** Longer than a SHA-1 hash, so it comes from another `digestAlg`. */
const OTHER_DIGEST = /:[A-Za-z0-9+/]{40,}=*$/;

/** Returns the znodes to restore, and a warning for each kind that changes or is left out. */
export function translate(tree: StoredTree): { nodes: Map<string, Znode>; warnings: string[] } {
  const nodes = new Map<string, Znode>();
  const ephemeral: string[] = [];
  const withTtl: string[] = [];
  const quotas: string[] = [];
  const foreign: string[] = [];
  const schemes = new Set<string>();
  // The order must not depend on which server wrote the files, because it decides the restore's ID.
  for (const path of [...tree.keys()].toSorted()) {
    const node = tree.get(path)!;
    const { acl, owner } = node;
    if (path === CONFIG) continue;
    const hasTtl = owner >> TTL_BITS === TTL_OWNER >> TTL_BITS;
    if (owner !== 0n && owner !== CONTAINER_OWNER && !hasTtl) {
      ephemeral.push(path);
      continue;
    }
    if (!acl || !tree.has(parentOf(path)))
      throw new Error(`${path} has no ACL or no parent, so a transaction log is missing`);
    if (hasTtl) withTtl.push(path);
    if (QUOTA_LIMITS.test(path)) quotas.push(path);
    const unknown = acl.filter((entry) => !isEnforced(entry));
    if (unknown.length > 0) foreign.push(path);
    for (const { scheme } of unknown)
      schemes.add(scheme === "digest" ? "digest without SHA-1" : scheme);
    nodes.set(path, { ...node, acl, owner: owner === CONTAINER_OWNER ? CONTAINER : 0 });
  }
  // Dropping or keeping an ACL entry that a keeper cannot enforce would lock clients out, and a
  // keeper has no superuser.
  if (foreign.length > 0)
    throw new Error(
      `a keeper cannot enforce the ACLs (${[...schemes].join(", ")}) of ${describePaths(foreign)}; ` +
        "change them to world or digest with setAcl in ZooKeeper",
    );
  const changes: readonly (readonly [string, readonly string[]])[] = [
    ["sessions are not restored, so their ephemeral znodes are left out", ephemeral],
    ["a keeper has no TTLs, so these stay until you delete them", withTtl],
    ["quotas are copied, but have no effect", quotas],
    ["ZooKeeper's list of servers is left out", tree.get(CONFIG)?.data ? [CONFIG] : []],
  ];
  const warnings = changes
    .filter(([, paths]) => paths.length > 0)
    .map(([change, paths]) => `${change}: ${describePaths(paths)}`);
  return { nodes, warnings };
}

function isEnforced({ scheme, id }: AclEntry): boolean {
  return scheme === "world" || (scheme === "digest" && !OTHER_DIGEST.test(id));
}
