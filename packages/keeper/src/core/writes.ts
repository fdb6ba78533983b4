// Changes the tree. Where a request has several faults, the order of the checks decides its error,
// and follows ZooKeeper's.
import { EVENT, type EventType, PERMISSION, STATUS, type Status } from "../protocol/codes.ts";
import type { Change } from "../protocol/requests.ts";
import { type Acl, allows, type Identities, resolveAcl } from "./acl.ts";
import {
  BUILT_IN,
  CONTAINER,
  isValidPath,
  newZnode,
  parentOf,
  type Stat,
  type Tree,
  type Znode,
} from "./tree.ts";

export interface ChangeResult {
  readonly type: number;
  readonly path?: string;
  readonly stat?: Stat;
}

/** An error, a result, or the parts of a multi. */
export type WriteResult = Status | ChangeResult | (Status | ChangeResult)[];

export interface TreeEvent {
  readonly type: EventType;
  readonly path: string;
  /** Only a connection that may read the znode gets the event. */
  readonly acl: Acl;
}

export interface Caller {
  readonly session: number;
  readonly identities: Identities;
}

/** At this size, a write that adds a znode or enlarges one fails. */
const MAX_TREE_BYTES = 2 * 1_024 ** 3;

const ANY_VERSION = -1;
const FLAG = { ephemeral: 1, sequential: 2, container: 4 } as const;
const TTL_FLAGS: readonly number[] = [5, 6];

/** The changes that share a zxid. */
export class Transaction {
  readonly events: TreeEvent[] = [];
  readonly #tree: Tree;
  readonly #zxid: number;
  readonly #timeMs: number;
  /** The undo log, which a failed multi applies in reverse. */
  readonly #replaced: (readonly [path: string, previous: Znode | undefined])[] = [];

  constructor(tree: Tree, zxid: number, timeMs: number) {
    this.#tree = tree;
    this.#zxid = zxid;
    this.#timeMs = timeMs;
  }

  /** Applies all changes or none. */
  multi(changes: readonly Change[], caller: Caller): WriteResult {
    const results: ChangeResult[] = [];
    for (const change of changes) {
      const result = this.change(change, caller);
      if (typeof result !== "number") {
        results.push(result);
        continue;
      }
      for (const [path, previous] of this.#replaced.toReversed()) this.#tree.put(path, previous);
      this.events.length = 0;
      const failed = results.length;
      return changes.map((_, at) =>
        at < failed ? STATUS.ok : at > failed ? STATUS.notRun : result,
      );
    }
    return results;
  }

  /** Changes nothing if it returns an error. */
  change(change: Change, caller: Caller): Status | ChangeResult {
    if (change.kind === "create") return this.#create(change, caller);
    if (change.kind === "delete") return this.#delete(change, caller);
    const { type, path, version } = change;
    if (!isValidPath(path)) return STATUS.badArguments;
    const acl = change.kind === "setAcl" ? resolveAcl(change.acl, caller.identities) : [];
    if (!acl) return STATUS.invalidAcl;
    const node = this.#tree.nodes.get(path);
    if (!node) return STATUS.noNode;
    const needed = { check: PERMISSION.read, setData: PERMISSION.write, setAcl: PERMISSION.admin };
    if (!allows(node.acl, needed[change.kind], caller.identities)) return STATUS.noAuth;
    if (!matches(version, change.kind === "setAcl" ? node.aversion : node.version))
      return STATUS.badVersion;
    if (change.kind === "setAcl") {
      if (this.#isFull && acl.length > node.acl.length) return STATUS.quotaExceeded;
      return { type, stat: this.#put(path, { ...node, acl, aversion: (node.aversion + 1) | 0 }) };
    }
    if (change.kind !== "setData") return { type };
    const { data } = change;
    if (this.#isFull && (data?.length ?? 0) > (node.data?.length ?? 0)) return STATUS.quotaExceeded;
    this.events.push({ type: EVENT.dataChanged, path, acl: node.acl });
    const changed = {
      ...node,
      data,
      mzxid: this.#zxid,
      mtimeMs: this.#timeMs,
      version: (node.version + 1) | 0,
    };
    return { type, stat: this.#put(path, changed) };
  }

  /** Deletes a znode that exists and has no children, regardless of permissions. */
  remove(path: string): void {
    const { acl } = this.#tree.nodes.get(path)!;
    this.#replaced.push([path, this.#tree.put(path, undefined)]);
    this.events.push({ type: EVENT.deleted, path, acl });
    this.#updateParent(path, 0);
  }

  get #isFull(): boolean {
    return this.#tree.bytes >= MAX_TREE_BYTES;
  }

  #create(
    change: Change & { kind: "create" },
    { session, identities }: Caller,
  ): Status | ChangeResult {
    const { type, data, flags } = change;
    if (TTL_FLAGS.includes(flags)) return STATUS.unimplemented;
    if (
      flags < 0 ||
      flags > FLAG.container ||
      !change.path.includes("/") ||
      change.path.includes("\0")
    )
      return STATUS.badArguments;
    const acl = resolveAcl(change.acl, identities);
    if (!acl) return STATUS.invalidAcl;
    const parent = this.#tree.nodes.get(parentOf(change.path));
    if (!parent) return STATUS.noNode;
    if (!allows(parent.acl, PERMISSION.create, identities)) return STATUS.noAuth;
    const suffix = flags & FLAG.sequential ? `${parent.createdChildren}`.padStart(10, "0") : "";
    const path = change.path + suffix;
    if (!isValidPath(path)) return STATUS.badArguments;
    if (this.#tree.nodes.has(path)) return STATUS.nodeExists;
    if (parent.owner > 0) return STATUS.noChildrenForEphemerals;
    if (this.#isFull) return STATUS.quotaExceeded;
    const owner = flags & FLAG.ephemeral ? session : flags === FLAG.container ? CONTAINER : 0;
    const stat = this.#put(path, newZnode(data, acl, owner, this.#zxid, this.#timeMs));
    this.events.push({ type: EVENT.created, path, acl });
    this.#updateParent(path, 1);
    return { type, path, stat };
  }

  #delete(
    { type, path, version }: Change & { version: number },
    caller: Caller,
  ): Status | ChangeResult {
    if (!path.includes("/") || path.includes("\0") || BUILT_IN.includes(path))
      return STATUS.badArguments;
    const parent = this.#tree.nodes.get(parentOf(path));
    if (!parent) return STATUS.noNode;
    if (!allows(parent.acl, PERMISSION.delete, caller.identities)) return STATUS.noAuth;
    const node = this.#tree.nodes.get(path);
    if (!node) return STATUS.noNode;
    if (!matches(version, node.version)) return STATUS.badVersion;
    if (this.#tree.childrenOf(path).size > 0) return STATUS.notEmpty;
    this.remove(path);
    return { type };
  }

  #updateParent(child: string, created: number): void {
    const path = parentOf(child);
    const parent = this.#tree.nodes.get(path)!;
    this.#put(path, {
      ...parent,
      pzxid: this.#zxid,
      createdChildren: parent.createdChildren + created,
    });
    this.events.push({ type: EVENT.childrenChanged, path, acl: parent.acl });
  }

  #put(path: string, node: Znode): Stat {
    this.#replaced.push([path, this.#tree.put(path, node)]);
    return this.#tree.statOf(path, node);
  }
}

function matches(expected: number, actual: number): boolean {
  return expected === ANY_VERSION || expected === actual;
}

/** Whether a znode is a container that has had children and has none now. */
export function isEmptyContainer(tree: Tree, path: string): boolean {
  const node = tree.nodes.get(path);
  return node?.owner === CONTAINER && node.createdChildren > 0 && tree.childrenOf(path).size === 0;
}
