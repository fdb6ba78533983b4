import type { Compare, Operation } from "@quorate/kv";
import { Backoff, pause } from "@quorate/runtime";
import { type Attributes, cut, type Entry, namesOf, pathOf } from "./core/entries.ts";
import { DfsError } from "./dfs-error.ts";
import type { Store } from "./store.ts";

/** A path as it was at one moment. */
export interface Found {
  readonly names: readonly string[];
  /** Of the root, and of the names as far as they exist. */
  readonly entries: readonly Entry[];
  /** At the path itself. */
  readonly entry: Entry | undefined;
  /** Hold as long as it is so. */
  readonly compares: readonly Compare[];
}

export interface Change {
  readonly compares?: readonly Compare[];
  readonly writes: readonly Operation[];
}

const ROOT_KEY = "/";
const ROOT: Entry = {
  id: "0",
  kind: "folder",
  owner: "root",
  group: "supergroup",
  mode: 0o755,
  modifiedAtMs: 0,
  accessedAtMs: 0,
  copies: 0,
  blockBytes: 0,
  pieces: [],
};
const MAX_KNOWN_FOLDERS = 10_000;
/** Of a change that others get ahead of, and of the pause in between. */
const MAX_TRIES = 200;
const RETRY_BACKOFF = { minBackoffMs: 1, maxBackoffMs: 500 };
/** As JSON; some 12,000 appends that could not be merged. */
const MAX_ENTRY_BYTES = 1_000_000;

/**
 * The tree of folders and files. Each change is one transaction that compares all entries on its paths: so nothing is
 * added to a folder that has been removed, and no two renames make a cycle.
 */
export class Names {
  readonly #store: Store;
  /** By their paths. Guesses, by which a whole path is read at once; what is read says whether they were right. */
  readonly #folderIds = new Map<string, string>();

  constructor(store: Store) {
    this.#store = store;
  }

  async find(path: string): Promise<Found> {
    return (await this.#findAll([namesOf(path)]))[0]!;
  }

  /**
   * Commits what `plan` makes of the paths, unless they have changed meanwhile: then it asks `plan` again.
   *
   * @param known what was found of them earlier, for the first try
   */
  async change<Paths extends readonly string[]>(
    paths: readonly [...Paths],
    plan: (
      found: { readonly [At in keyof Paths]: Found },
      tries: number,
    ) => Change | Promise<Change>,
    known?: readonly Found[],
  ): Promise<void> {
    const { clock, random } = this.#store.world;
    const names = paths.map(namesOf);
    const backoff = new Backoff(RETRY_BACKOFF, random);
    for (let tries = 0; tries < MAX_TRIES; tries++) {
      const found = (tries === 0 && known) || (await this.#findAll(names));
      const { compares = [], writes } = await plan(found as never, tries);
      const all = new Set([...found.flatMap((each) => each.compares), ...compares]);
      if (writes.length === 0 || (await this.#store.commit([...all], writes))) return;
      await pause(clock, backoff.next(), []);
    }
    throw new DfsError("unavailable", `others keep changing ${paths.join(" and ")}`);
  }

  newFolder({
    owner = ROOT.owner,
    group = ROOT.group,
    mode = ROOT.mode,
  }: Partial<Attributes>): Entry {
    const modifiedAtMs = Math.floor(this.#store.world.clock.wallTime());
    return { ...ROOT, id: this.#store.drawId(), owner, group, mode, modifiedAtMs };
  }

  /** Puts an entry at a path, with the folders that are missing above it. What was there is not freed. */
  put(found: Found, entry: Entry): Operation[] {
    const { names, entries } = found;
    if (entry.pieces.length > 1 && JSON.stringify(entry).length > MAX_ENTRY_BYTES) {
      throw new DfsError(
        "too-large",
        `${pathOf(names)} is made of too many appends: copy it, or begin another`,
      );
    }
    if (found.entry) return [this.#store.entries.put(keyOf(found), entry)];
    requireWay(found);
    let folder = entries.at(-1)!;
    return names.slice(entries.length - 1).map((name, at, missing) => {
      const key = `${folder.id}/${name}`;
      folder =
        at === missing.length - 1
          ? entry
          : this.newFolder({ owner: entry.owner, group: entry.group });
      return this.#store.entries.put(key, folder);
    });
  }

  /** Takes an entry out of its folder. It is not freed. */
  detach(found: Found): Operation {
    if (found.names.length === 0)
      throw new DfsError("invalid-path", "/ can be neither removed nor moved");
    return this.#store.entries.remove(keyOf(found));
  }

  /** Has what is at a path freed later, once it is detached or replaced. */
  async free({ entry, names }: Found, recursive: boolean): Promise<Required<Change>> {
    const store = this.#store;
    if (entry?.kind !== "folder")
      return {
        compares: [],
        writes: store.discard({ unused: cut(entry?.pieces ?? [], 0).unused }),
      };
    if (recursive) return { compares: [], writes: store.discard({ folder: entry.id, unused: [] }) };
    if ((await store.entries.count(`${entry.id}/`)) > 0)
      throw new DfsError("not-empty", `the folder ${pathOf(names)} is not empty`);
    return { compares: [store.entries.lacksAll(`${entry.id}/`)], writes: [] };
  }

  async #findAll(paths: readonly (readonly string[])[]): Promise<Found[]> {
    for (let tries = 0; tries < MAX_TRIES; tries++) {
      const keys = new Set(paths.flatMap((names) => this.#guessedKeys(names)));
      const rows = new Map(
        (await this.#store.entries.getAll([...keys])).map((row) => [row.name, row]),
      );
      const found = paths.map((names): Found | undefined => {
        const root = rows.get(ROOT_KEY);
        const [entries, compares] = [[root?.value ?? ROOT], root ? [root.isSame] : []];
        let path = "";
        for (const name of names) {
          const row = rows.get(`${entries.at(-1)!.id}/${name}`);
          if (!row) return undefined;
          compares.push(row.isSame);
          if (row.value) entries.push(row.value);
          if (row.value?.kind !== "folder") break;
          if (this.#folderIds.size >= MAX_KNOWN_FOLDERS) this.#folderIds.clear();
          this.#folderIds.set((path += `/${name}`), row.value.id);
        }
        return { names, entries, compares, entry: entries[names.length] };
      });
      if (found.every((each) => each !== undefined)) return found;
    }
    throw new DfsError("unavailable", "others keep changing the folders on the way");
  }

  #guessedKeys(names: readonly string[]): string[] {
    const keys = names.length === 0 ? [ROOT_KEY] : [];
    let [path, folder]: [string, string | undefined] = ["", ROOT.id];
    for (const name of names) {
      if (folder === undefined) break;
      keys.push(`${folder}/${name}`);
      folder = this.#folderIds.get((path += `/${name}`));
    }
    return keys;
  }
}

function keyOf({ names, entries }: Found): string {
  return names.length === 0 ? ROOT_KEY : `${entries[names.length - 1]!.id}/${names.at(-1)}`;
}

/** That something can be put at a path. @param makesFolders whether those above it may be missing */
export function requireWay({ names, entries, entry }: Found, makesFolders: boolean = true): void {
  if (entry) return;
  if (entries.at(-1)!.kind === "file")
    throw new DfsError(
      "not-a-folder",
      `${pathOf(names.slice(0, entries.length - 1))} is not a folder`,
    );
  if (!makesFolders && entries.length < names.length) throw notFound(names.slice(0, -1));
}

export function entryAt({ entry, names }: Found): Entry {
  if (entry) return entry;
  throw notFound(names);
}

export function fileAt(found: Found): Entry {
  const entry = entryAt(found);
  if (entry.kind === "file") return entry;
  throw new DfsError("is-a-folder", `${pathOf(found.names)} is a folder`);
}

export function alreadyExists({ names }: Found): DfsError {
  return new DfsError("already-exists", `${pathOf(names)} already exists`);
}

function notFound(names: readonly string[]): DfsError {
  return new DfsError("not-found", `${pathOf(names)} does not exist`);
}
