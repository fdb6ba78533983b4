import { PERMISSION } from "../protocol/codes.ts";
import { type Acl, OPEN_ACL } from "./acl.ts";

/**
 * Never changed in place, so a snapshot and a failed multi only need to keep references. A zxid is
 * a transaction's number. The fields follow ZooKeeper's `Stat`.
 */
export interface Znode {
  /** One character per byte. */
  readonly data: string | null;
  readonly acl: Acl;
  /** The session of an ephemeral znode, `CONTAINER`, or 0. */
  readonly owner: number;
  /**
   * The zxids of the creation, the last change of the data, and the last change of the children.
   */
  readonly czxid: number;
  readonly mzxid: number;
  readonly pzxid: number;
  readonly ctimeMs: number;
  readonly mtimeMs: number;
  /** The number of changes of the data, and of the ACL. */
  readonly version: number;
  readonly aversion: number;
  /** Children ever created. It is the suffix of the next sequential one. */
  readonly createdChildren: number;
}

/** A znode and its number of children at one time. */
export interface Stat {
  readonly node: Znode;
  readonly children: number;
}

export const CONTAINER = -1;
/** The znodes that always exist. Curator reads server addresses from the last, so it stays empty. */
export const BUILT_IN: readonly string[] = [
  "/",
  "/zookeeper",
  "/zookeeper/quota",
  "/zookeeper/config",
];

const NONE: ReadonlySet<string> = new Set();
/** The approximate memory of a znode and of an ACL entry, apart from their strings. */
const NODE_BYTES = 300;
const ACL_ENTRY_BYTES = 100;
// oxlint-disable-next-line no-control-regex -- the protocol forbids these characters
const FORBIDDEN = /[\0-\x1F\x7F-\x9F\uD800-\uF8FF\uFFF0-\uFFFF]|\/\.{0,2}(\/|$)/;

export function isValidPath(path: string): boolean {
  return path === "/" || (path.startsWith("/") && !FORBIDDEN.test(path));
}

export function parentOf(path: string): string {
  return path.slice(0, path.lastIndexOf("/")) || "/";
}

export function newZnode(
  data: string | null,
  acl: Acl,
  owner: number,
  zxid: number,
  timeMs: number,
): Znode {
  return {
    data,
    acl,
    owner,
    czxid: zxid,
    mzxid: zxid,
    pzxid: zxid,
    ctimeMs: timeMs,
    mtimeMs: timeMs,
    version: 0,
    aversion: 0,
    createdChildren: 0,
  };
}

/** The znodes by path, and the indexes that follow from them. */
export class Tree {
  /** The approximate memory of all znodes. It is the same on every node. */
  bytes = 0;
  readonly #nodes = new Map<string, Znode>();
  /** Paths by the path of their parent. */
  readonly #children = new Map<string, Set<string>>();
  /** Paths by `owner`. */
  readonly #owned = new Map<number, Set<string>>();

  constructor() {
    const readOnly = [{ ...OPEN_ACL[0]!, permissions: PERMISSION.read }];
    for (const path of BUILT_IN)
      this.put(path, newZnode("", path === "/zookeeper/config" ? readOnly : OPEN_ACL, 0, 0, 0));
  }

  get nodes(): ReadonlyMap<string, Znode> {
    return this.#nodes;
  }

  /** Returns the paths of a znode's children. */
  childrenOf(path: string): ReadonlySet<string> {
    return this.#children.get(path) ?? NONE;
  }

  /** Returns the paths of a session's ephemeral znodes, or of all containers. */
  ownedBy(owner: number): ReadonlySet<string> {
    return this.#owned.get(owner) ?? NONE;
  }

  statOf(path: string, node: Znode): Stat {
    return { node, children: this.childrenOf(path).size };
  }

  /** Adds, replaces or removes a znode. A replacement keeps its owner. Returns the previous one. */
  put(path: string, node: Znode | undefined): Znode | undefined {
    const previous = this.#nodes.get(path);
    if (node) this.#nodes.set(path, node);
    else this.#nodes.delete(path);
    this.bytes += sizeOf(path, node) - sizeOf(path, previous);
    if (Boolean(node) === Boolean(previous)) return previous;
    const update = node ? addTo : removeFrom;
    const { owner } = (node ?? previous)!;
    if (path !== "/") update(this.#children, parentOf(path), path);
    if (owner !== 0) update(this.#owned, owner, path);
    return previous;
  }
}

export function sizeOf(path: string, node: Znode | undefined): number {
  if (!node) return 0;
  let bytes = NODE_BYTES + path.length + (node.data?.length ?? 0);
  // One entry for `world` is free, whether or not it is the shared object.
  for (const { scheme, id } of node.acl)
    if (scheme !== "world" || node.acl.length > 1) bytes += ACL_ENTRY_BYTES + id.length;
  return bytes;
}

export function addTo<K, V>(index: Map<K, Set<V>>, key: K, value: V): void {
  index.getOrInsertComputed(key, () => new Set()).add(value);
}

export function removeFrom<K, V>(index: Map<K, Set<V>>, key: K, value: V): void {
  const values = index.get(key);
  if (values?.delete(value) && values.size === 0) index.delete(key);
}
