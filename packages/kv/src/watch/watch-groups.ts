import type { ByteString } from "../byte-string.ts";
import type { Entry } from "../history/entry.ts";
import type { KvStateMachine } from "../kv-state-machine.ts";
import { RangeIndex } from "./range-index.ts";
import { WatchGroup } from "./watch-group.ts";
import { nameOf, type WatchTarget } from "./watch-request.ts";

/** All watch groups, indexed by the keys that they watch. */
export class WatchGroups {
  readonly #machine: KvStateMachine;
  readonly #byName = new Map<string, WatchGroup>();
  readonly #byKey = new Map<ByteString, Set<WatchGroup>>();
  readonly #ranges = new RangeIndex<WatchGroup>();

  constructor(machine: KvStateMachine) {
    this.#machine = machine;
  }

  /** Returns the group for `target`, creating it if needed. Each member must call `leave`. */
  join(target: WatchTarget): WatchGroup {
    const name = nameOf(target);
    const existing = this.#byName.get(name);
    if (existing) return existing;
    const group = new WatchGroup(target, this.#machine.revision + 1);
    this.#byName.set(name, group);
    if (group.rangeEnd === "") this.#byKey.getOrInsert(group.key, new Set()).add(group);
    else this.#ranges.add(group);
    return group;
  }

  leave(group: WatchGroup, member: Parameters<WatchGroup["leave"]>[0]): void {
    group.leave(member);
    if (group.members.size > 0) return;
    this.#byName.delete(nameOf(group));
    if (group.rangeEnd !== "") return this.#ranges.delete(group);
    const others = this.#byKey.get(group.key);
    others?.delete(group);
    if (others?.size === 0) this.#byKey.delete(group.key);
  }

  /** Distributes the changes of one revision. */
  committed(entries: readonly Entry[]): void {
    if (this.#byName.size === 0) return;
    for (const entry of entries) this.#distribute(entry);
  }

  /** The state was replaced by a snapshot, so every watch must read its gap from history. */
  restored(): void {
    for (const group of this.#byName.values()) {
      group.reset(this.#machine.revision + 1);
      group.wake();
    }
  }

  #distribute(entry: Entry): void {
    const onKey = this.#byKey.size > 0 ? this.#byKey.get(entry.key) : undefined;
    if (onKey) for (const group of onKey) add(group, entry);
    if (!this.#ranges.isEmpty) this.#ranges.at(entry.key, (group) => add(group, entry));
  }
}

// Waking on a revision's first change cannot deliver a partial revision: a woken watch takes its
// messages asynchronously, after all changes of the revision have been added.
function add(group: WatchGroup, entry: Entry): void {
  if (!group.wantsKindOf(entry)) return;
  group.add(entry);
  group.wake();
}
