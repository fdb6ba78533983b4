// Serves reads from this node's copy of the tree, and sets their watches.
import { allows, type Identities, userOf, writeAcl } from "../core/acl.ts";
import type { Tree } from "../core/tree.ts";
import { KeeperError } from "../keeper-error.ts";
import { EVENT, OPCODE, PERMISSION, STATUS, type Status } from "../protocol/codes.ts";
import type { Writer } from "../protocol/jute.ts";
import type { NodeRead, Read, SetWatches } from "../protocol/requests.ts";
import {
  writePartError,
  writePartHeader,
  writePartsEnd,
  writeStat,
} from "../protocol/responses.ts";
import type { Watcher, Watches, WatchKind } from "./watches.ts";

export interface ReadContext {
  readonly tree: Tree;
  readonly watches: Watches;
  readonly watcher: Watcher;
  readonly session: number;
  readonly identities: Identities;
  readonly output: Writer;
}

const MAX_MULTI_READ_BYTES = 32 * 1_024 * 1_024;
/** By the mode of `addWatch`. */
const ADDED: readonly WatchKind[] = ["persistent", "recursive"];
/** By the mode of `checkWatches` and `removeWatches`. */
const SELECTED: readonly (readonly WatchKind[])[] = [
  [],
  ["children"],
  ["data"],
  ["children", "data", ...ADDED],
  ["persistent"],
  ["recursive"],
];

/** Writes the body of the response. With an error, it writes nothing. */
export function serveRead(read: Exclude<Read, SetWatches>, context: ReadContext): Status {
  const { tree, watches, watcher, output } = context;
  switch (read.kind) {
    case "node":
      return readNode(read, context);
    case "multiRead":
      return readAll(read.reads, context);
    case "getEphemerals": {
      const prefix = read.prefix.trim() === "" ? "/" : read.prefix;
      const paths = [...tree.ownedBy(context.session)].filter((path) => path.startsWith(prefix));
      output.list(paths, (path) => output.text(path));
      return STATUS.ok;
    }
    case "whoAmI":
      output.list(context.identities, (identity) => output.text("digest").text(userOf(identity)));
      return STATUS.ok;
    case "addWatch": {
      const kind = ADDED[read.mode];
      if (!kind) return STATUS.badArguments;
      watches.add(watcher, kind, read.path);
      output.int(STATUS.ok);
      return STATUS.ok;
    }
    default: {
      const kinds = SELECTED[read.mode]?.filter((kind) => watches.has(watcher, kind, read.path));
      if (!kinds?.length) return STATUS.noWatcher;
      if (read.kind === "removeWatches")
        for (const kind of kinds) watches.remove(watcher, kind, read.path);
      return STATUS.ok;
    }
  }
}

function readNode({ type, path, watch }: NodeRead, context: ReadContext): Status {
  const { tree, watches, watcher, identities, output } = context;
  const node = tree.nodes.get(path);
  const needed = PERMISSION.read | (type === OPCODE.getAcl ? PERMISSION.admin : 0);
  if (node && !allows(node.acl, needed, identities)) return STATUS.noAuth;
  const isListing = type === OPCODE.getChildren || type === OPCODE.getChildren2;
  if (watch && (node || type === OPCODE.exists))
    watches.add(watcher, isListing ? "children" : "data", path);
  if (!node) return STATUS.noNode;
  if (type === OPCODE.getData) output.data(node.data);
  else if (type === OPCODE.getAllChildrenNumber) output.int(countBelow(tree, path));
  else if (type === OPCODE.getAcl) {
    const isAdmin = allows(node.acl, PERMISSION.admin, identities);
    // A hash would let anyone guess the password offline.
    const shown = node.acl.map((entry) =>
      isAdmin || entry.scheme !== "digest" ? entry : { ...entry, id: `${userOf(entry.id)}:x` },
    );
    writeAcl(output, shown);
  } else if (isListing) {
    const nameAt = path === "/" ? 1 : path.length + 1;
    output.list([...tree.childrenOf(path)], (child) => output.text(child.slice(nameAt)));
  }
  if (type !== OPCODE.getChildren && type !== OPCODE.getAllChildrenNumber)
    writeStat(output, tree.statOf(path, node));
  return STATUS.ok;
}

/** The parts fail independently. */
function readAll(reads: readonly NodeRead[], context: ReadContext): Status {
  const { output } = context;
  const limit = output.length + MAX_MULTI_READ_BYTES;
  for (const read of reads) {
    const partAt = output.length;
    if (partAt > limit)
      throw new KeeperError("too-many", `a multiRead exceeds ${MAX_MULTI_READ_BYTES} bytes`);
    writePartHeader(output, read.type);
    const status = readNode(read, context);
    if (status === STATUS.ok) continue;
    output.length = partAt;
    writePartError(output, status);
  }
  writePartsEnd(output);
  return STATUS.ok;
}

function countBelow(tree: Tree, path: string): number {
  const found = [path];
  for (const each of found) for (const child of tree.childrenOf(each)) found.push(child);
  return found.length - 1;
}

/** Sets the watches of a client's previous connection, and fires those whose change it has missed. */
export function restoreWatches({ zxid, paths }: SetWatches, context: ReadContext): void {
  const { tree, watches, watcher, identities } = context;
  const isVisible = (path: string): boolean => {
    const node = tree.nodes.get(path);
    return !node || allows(node.acl, PERMISSION.read, identities);
  };
  const [data = [], existence = [], children = [], persistent = [], recursive = []] = paths;
  for (const [kind, watched] of [
    ["data", data],
    ["children", children],
  ] as const) {
    for (const path of watched) {
      const node = tree.nodes.get(path);
      if (!node) watcher.notify(EVENT.deleted, path);
      else if ((kind === "data" ? node.mzxid : node.pzxid) <= zxid)
        watches.add(watcher, kind, path);
      else if (isVisible(path))
        watcher.notify(kind === "data" ? EVENT.dataChanged : EVENT.childrenChanged, path);
    }
  }
  for (const path of existence) {
    if (!tree.nodes.has(path)) watches.add(watcher, "data", path);
    else if (isVisible(path)) watcher.notify(EVENT.created, path);
  }
  for (const path of persistent) watches.add(watcher, "persistent", path);
  for (const path of recursive) watches.add(watcher, "recursive", path);
}
