/**
 * The objects of a cluster's backups. A part is one full or incremental export, either of a
 * key-value store or of a section, which is other data such as the queue or the files. Names hold
 * all that a listing needs:
 *
 * - `cluster_TIME_ID.json`: the manifest of a restore point. `TIME` orders the objects, so it never
 *   decreases. If the clock showed an earlier time, the name is `cluster_TIME_ID_CLOCK.json`.
 * - `SECTION_TIME_AFTER_ID.part`: a part of a section. `AFTER` is its predecessor's ID, or `full`.
 * - `cluster_TIME.start`: written before the first part. Later parts count only if a manifest names
 *   them. Earlier parts are backups of single shards, made before restore points existed.
 * - `*.kv`: the parts of the stores, which `Archive` manages.
 */
import {
  Archive,
  type ArchivedPart,
  type ObjectStore,
  type StoredObject,
  storesIn,
} from "@quorate/kv/archive";
import { type Clock, systemClock } from "@quorate/runtime";
import { randomBytes } from "node:crypto";
import { ClusterError } from "../../cluster-error.ts";

export interface DatedObject extends StoredObject {
  readonly timeMs: number;
}

export interface StoredManifest extends DatedObject {
  /** Same as `RestorePoint.timeMs`. It is before `timeMs` if a clock was wrong. */
  readonly madeAtMs: number;
}

export interface StoredSectionPart extends DatedObject {
  readonly section: string;
  readonly id: string;
  /** The ID of the preceding part, or undefined for a full part. */
  readonly after: string | undefined;
}

const TIME = String.raw`\d{8}T\d{6}\.\d{3}Z`;
const MANIFEST = new RegExp(String.raw`^cluster_(${TIME})_[0-9a-f]{16}(?:_(${TIME}))?\.json$`);
const START = new RegExp(String.raw`^cluster_(${TIME})\.start$`);
const PART = new RegExp(String.raw`^(.+)_(${TIME})_([0-9a-f]{16}|full)_([0-9a-f]{16})\.part$`);

export function newManifestName(timeMs: number, madeAtMs: number): string {
  const clock = madeAtMs === timeMs ? "" : `_${compactTime(madeAtMs)}`;
  return `cluster_${compactTime(timeMs)}_${newId()}${clock}.json`;
}

export function startName(timeMs: number): string {
  return `cluster_${compactTime(timeMs)}.start`;
}

export function newSectionPart(
  section: string,
  timeMs: number,
  after: string | undefined,
): Omit<StoredSectionPart, "bytes"> {
  const id = newId();
  const label = section.replaceAll(/[^\w.-]/g, "-");
  const name = `${label}_${compactTime(timeMs)}_${after ?? "full"}_${id}.part`;
  return { name, section: label, timeMs, id, after };
}

/** One listing of a directory or bucket. */
export class Catalog {
  /** Oldest first. */
  readonly manifests: readonly StoredManifest[];
  /** Oldest first. */
  readonly sectionParts: readonly StoredSectionPart[];
  /** The time at which the first restore point was started, or `Infinity`. */
  readonly startMs: number;
  /** Lists the same objects each time, so that many archives need only one listing. */
  readonly #objects: ObjectStore;
  readonly #partsByName: ReadonlyMap<string, StoredSectionPart>;
  readonly #partsById: ReadonlyMap<string, StoredSectionPart>;

  static async of(objects: ObjectStore): Promise<Catalog> {
    return new Catalog(objects, await objects.list());
  }

  private constructor(objects: ObjectStore, listing: readonly StoredObject[]) {
    this.#objects = {
      list: async () => listing,
      get: (name) => objects.get(name),
      put: (name, chunks) => objects.put(name, chunks),
      remove: (name) => objects.remove(name),
    };
    this.manifests = dated(listing, MANIFEST).map((manifest) => {
      const clockMs = parseTime(MANIFEST.exec(manifest.name)?.[2]);
      return { ...manifest, madeAtMs: Number.isNaN(clockMs) ? manifest.timeMs : clockMs };
    });
    this.sectionParts = listing.flatMap(parseSectionPart).toSorted(byTime);
    const [start] = dated(listing, START);
    this.startMs = Math.min(start?.timeMs ?? Infinity, this.manifests[0]?.timeMs ?? Infinity);
    this.#partsByName = new Map(this.sectionParts.map((part) => [part.name, part]));
    this.#partsById = new Map(this.sectionParts.map((part) => [part.id, part]));
  }

  /** Returns the names of the stores that have parts. */
  stores(): Promise<readonly string[]> {
    return storesIn(this.#objects);
  }

  /** @param source Reads the listed objects, for example with decryption. */
  archive(store: string, clock: Clock = systemClock, source: ObjectStore = this.#objects): Archive {
    const objects: ObjectStore = { ...this.#objects, get: (name) => source.get(name) };
    return new Archive({ objects, store }, { clock });
  }

  /** Returns the parts of all stores, ordered by store and then by time. */
  async storeParts(): Promise<readonly ArchivedPart[]> {
    const stores = await this.stores();
    return (await Promise.all(stores.map((store) => this.archive(store).parts()))).flat();
  }

  /** Returns the newest full part of each store and section. */
  async newestFullParts(): Promise<readonly StoredObject[]> {
    const stores = (await this.storeParts()).filter(({ after }) => after === undefined);
    const sections = this.sectionParts.filter(({ after }) => after === undefined);
    return [
      ...new Map(stores.map((part) => [part.store, part])).values(),
      ...new Map(sections.map((part) => [part.section, part])).values(),
    ];
  }

  /** Returns the backups of single shards that were made before the first restore point. */
  async shardBackups(): Promise<readonly ArchivedPart[]> {
    return (await this.storeParts()).filter(({ madeAtMs }) => madeAtMs < this.startMs);
  }

  /**
   * Returns the chain of a section that ends with the part `last`, oldest first. It leaves out
   * parts in `known` and their predecessors, so that visiting many chains takes linear time.
   *
   * @throws {ClusterError} `bad-input` if a part is missing.
   */
  chainTo(last: string, known?: Pick<Set<string>, "has">): readonly StoredSectionPart[] {
    const chain: StoredSectionPart[] = [];
    let part = this.#partsByName.get(last);
    if (!part) throw new ClusterError("bad-input", `the part ${last} is missing`);
    while (!known?.has(part.name)) {
      chain.push(part);
      if (part.after === undefined) break;
      const before = this.#partsById.get(part.after);
      // Predecessors are older. This also rules out cycles.
      if (!before || before.timeMs >= part.timeMs) {
        throw new ClusterError("bad-input", `the part before ${part.name} is missing`);
      }
      part = before;
    }
    return chain.toReversed();
  }
}

function dated(listing: readonly StoredObject[], pattern: RegExp): readonly DatedObject[] {
  return listing
    .map(({ name, bytes }) => ({ name, bytes, timeMs: parseTime(pattern.exec(name)?.[1]) }))
    .filter(({ timeMs }) => !Number.isNaN(timeMs))
    .toSorted(byTime);
}

function parseSectionPart({ name, bytes }: StoredObject): StoredSectionPart[] {
  const [, section = "", time, after, id = ""] = PART.exec(name) ?? [];
  const timeMs = parseTime(time);
  if (Number.isNaN(timeMs)) return [];
  return [{ name, bytes, section, timeMs, id, after: after === "full" ? undefined : after }];
}

function byTime(one: DatedObject, other: DatedObject): number {
  return one.timeMs - other.timeMs;
}

function compactTime(timeMs: number): string {
  return new Date(timeMs).toISOString().replaceAll(/[-:]/g, "");
}

function parseTime(compact: string | undefined): number {
  if (compact === undefined) return NaN;
  return Date.parse(compact.replace(/^(....)(..)(..)T(..)(..)/, "$1-$2-$3T$4:$5:"));
}

function newId(): string {
  return randomBytes(8).toString("hex");
}
