import { allows, type Identities } from "../core/acl.ts";
import { addTo, parentOf, removeFrom } from "../core/tree.ts";
import type { TreeEvent } from "../core/writes.ts";
import { KeeperError } from "../keeper-error.ts";
import { EVENT, type EventType, PERMISSION } from "../protocol/codes.ts";

/** A `data` or `children` watch fires once. The others stay until they are removed. */
export type WatchKind = "data" | "children" | "persistent" | "recursive";

export interface Watcher {
  readonly identities: Identities;
  notify(type: EventType, path: string, zxid?: number): void;
}

/** Per connection. A watch counts as the length of its path plus `WATCH_BYTES`. */
const MAX_WATCH_BYTES = 128 * 1_024 * 1_024;
const WATCH_BYTES = 200;
const FIRED_BY: Readonly<Record<EventType, readonly WatchKind[]>> = {
  [EVENT.created]: ["data", "persistent"],
  [EVENT.dataChanged]: ["data", "persistent"],
  [EVENT.childrenChanged]: ["children", "persistent"],
  [EVENT.deleted]: ["data", "children", "persistent"],
};

/** The watches of one node's connections. They are not replicated. */
export class Watches {
  count = 0;
  /** By `KIND PATH`. */
  readonly #watchers = new Map<string, Set<Watcher>>();
  readonly #keys = new Map<Watcher, { readonly all: Set<string>; bytes: number }>();

  /** @throws {KeeperError} `too-many`. */
  add(watcher: Watcher, kind: WatchKind, path: string): void {
    const key = `${kind} ${path}`;
    const keys = this.#keys.get(watcher) ?? { all: new Set(), bytes: 0 };
    if (keys.all.has(key)) return;
    if (keys.bytes >= MAX_WATCH_BYTES)
      throw new KeeperError("too-many", `the client's ${keys.all.size} watches exceed the limit`);
    keys.all.add(key);
    keys.bytes += key.length + WATCH_BYTES;
    this.#keys.set(watcher, keys);
    addTo(this.#watchers, key, watcher);
    this.count++;
  }

  has(watcher: Watcher, kind: WatchKind, path: string): boolean {
    return this.#keys.get(watcher)?.all.has(`${kind} ${path}`) ?? false;
  }

  remove(watcher: Watcher, kind: WatchKind, path: string): void {
    this.#remove(watcher, `${kind} ${path}`);
  }

  removeAll(watcher: Watcher): void {
    for (const key of this.#keys.get(watcher)?.all ?? []) this.#remove(watcher, key);
    this.#keys.delete(watcher);
  }

  /** Sends an event once to each connection that watches for it. */
  fire({ type, path, acl }: TreeEvent, zxid: number): void {
    if (this.count === 0) return;
    const found = new Set<Watcher>();
    const collect = (kind: WatchKind, watched: string): void => {
      for (const watcher of this.#watchers.get(`${kind} ${watched}`) ?? []) {
        found.add(watcher);
        if (kind === "data" || kind === "children") this.remove(watcher, kind, watched);
      }
    };
    for (const kind of FIRED_BY[type]) collect(kind, path);
    for (let above = path; type !== EVENT.childrenChanged; above = parentOf(above)) {
      collect("recursive", above);
      if (above === "/") break;
    }
    for (const watcher of found)
      if (allows(acl, PERMISSION.read, watcher.identities)) watcher.notify(type, path, zxid);
  }

  #remove(watcher: Watcher, key: string): void {
    const keys = this.#keys.get(watcher);
    if (!keys?.all.delete(key)) return;
    keys.bytes -= key.length + WATCH_BYTES;
    removeFrom(this.#watchers, key, watcher);
    this.count--;
  }
}
