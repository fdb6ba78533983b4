import { KvError } from "@quorate/kv";
import {
  Archive,
  type ArchivedPart,
  type ArchiveWriter,
  type BackupKind,
  type BackupSource,
  type CreatedBackup,
  type Position,
  type StoredObject,
} from "@quorate/kv/archive";
import { writerOf } from "@quorate/kv/internal";
import type { ChainEnd } from "@quorate/message-queue/backup/internal";
import { type Clock, systemClock } from "@quorate/runtime";
import { isProgrammingError, messageOf } from "@quorate/runtime/options/internal";
import { isDeepStrictEqual } from "node:util";
import { ClusterError } from "../../cluster-error.ts";
import { COORDINATION } from "../coordination.ts";
import type { BackupCluster, ClusterLayout, Cut, SectionLayout } from "./backup-cluster.ts";
import {
  Catalog,
  newManifestName,
  newSectionPart,
  startName,
  type StoredSectionPart,
} from "./catalog.ts";
import { isoTime } from "./output.ts";
import { describeRotation, findOtherKey, type Place, requireKeys } from "./place.ts";
import { GRACE_MS } from "./prune-backups.ts";
import {
  readManifest,
  type RestorePoint,
  type SavedSection,
  unlessBroken,
  writeManifest,
} from "./restore-point.ts";
import { describeRivals } from "./rival-clusters.ts";

export interface WriterOptions {
  /** @default "incremental" */
  readonly kind?: BackupKind;
  /** Whether `add` is called continuously. Sections may then lag, and stores are consolidated. */
  readonly isFollowing?: boolean;
  /** Whether an encrypted cluster may be backed up without keys. */
  readonly plaintext?: boolean | undefined;
  readonly onProgress?: (name: string, bytes: number, about: number) => void;
  /** Called when a consolidation fails in the background. */
  readonly onFailure?: (error: unknown) => void;
  /**
   * Called when a clock is wrong, an earlier part is corrupt, the key has changed, or a copy of
   * the cluster backs up to the same place.
   */
  readonly onWarning?: (message: string) => void;
}

/** The result of `BackupWriter.add`. */
export interface AddedBackup {
  /** The restore point that holds the current state. */
  readonly point: RestorePoint;
  /** False if nothing has changed since `point`, so that nothing was written. */
  readonly isNew: boolean;
  readonly notIncluded: readonly string[];
  readonly stores: ReadonlyMap<string, CreatedBackup>;
  readonly sections: ReadonlyMap<string, AddedSection>;
}

export interface AddedSection {
  readonly saved: SavedSection;
  /** The new part, or undefined if none was written. */
  readonly part?: StoredSectionPart;
  /** The reason why the restore point has an older state of this section. */
  readonly lag?: string;
}

/** The end of a section's chain. */
interface Chain {
  readonly saved: SavedSection;
  readonly last: StoredSectionPart;
  /** The cost of the incremental parts that may still follow before a full part is due. */
  readonly budgetBytes: number;
  /** The state that the parts hold, if the section has `storesChanges`. */
  readonly end?: ChainEnd | undefined;
}

/** The fixed cost of one more part, expressed in bytes. */
const PART_BYTES = 4_096;
/** A chain may always cost this much. Otherwise a small section would get only full parts. */
const MIN_BUDGET_BYTES = 1_048_576;
/** A section without incremental parts is exported during at most a tenth of the time. */
const REST_FACTOR = 9;
/** Well below `GRACE_MS`, so that `prune` retains the restore point that the next one extends. */
const RELOAD_AFTER_MS = GRACE_MS / 6;
/** A restore point may be dated this much later than the clock, to keep the times in order. */
const CLOCK_TOLERANCE_MS = 1_000;

const loadQueue = () => import("@quorate/message-queue/backup/internal");

/** Adds restore points to a place, one at a time. */
export class BackupWriter implements AsyncDisposable {
  readonly #cluster: BackupCluster;
  readonly #place: Place;
  readonly #options: WriterOptions;
  readonly #clock: Clock;
  /** By store. They are discarded when the encryption key changes. */
  readonly #writers = new Map<string, ArchiveWriter>();
  /** By section, the chain that its next part may extend. Without one, that part is full. */
  readonly #chains = new Map<string, Chain>();
  /** For each section, the time before which it is not exported again. */
  readonly #restUntilMs = new Map<string, number>();
  /** Undefined if the next `add` must call `#load`. */
  #layout: ClusterLayout | undefined;
  /** The wall-clock time at which the last successful `#load` started. */
  #loadedAtMs = -Infinity;
  /** The newest restore point, unless there is none or its manifest is corrupt. */
  #last: RestorePoint | undefined;
  /** The identity of the cluster that `#chains` belong to. */
  #identity: string | undefined;
  /** The time in the names of the newest objects. It never decreases, even if the clock does. */
  #newestMs = 0;
  /** Whether the clock was behind `#newestMs` at the last backup, so that it warns only once. */
  #isClockBehind = false;
  /** The kind of the next backup. */
  #kind: BackupKind;
  /** The ID of the key for new parts. */
  #key: string | undefined;
  /** The stored sizes of the newest full parts. Manifests record them to detect a later change. */
  #fullPartBytes: Readonly<Record<string, number>> = {};

  constructor(
    cluster: BackupCluster,
    place: Place,
    options: WriterOptions = {},
    clock: Clock = systemClock,
  ) {
    this.#cluster = cluster;
    this.#place = place;
    this.#options = options;
    this.#clock = clock;
    this.#kind = options.kind ?? "incremental";
  }

  /** Adds a restore point, unless nothing has changed. If it throws, none was added. */
  async add(): Promise<AddedBackup> {
    const key = await this.#place.reloadKeys();
    if (key !== this.#key) {
      await this.stop();
      this.#layout = undefined;
      this.#key = key;
    }
    const isStale = this.#clock.wallTime() - this.#loadedAtMs > RELOAD_AFTER_MS;
    let layout = this.#layout && !isStale ? this.#layout : await this.#load();
    const cut = await this.#cluster.cut();
    // The cluster has gained or lost a section, such as a queue.
    if (Object.keys(cut.sections).length !== layout.sections.length) layout = await this.#load();
    const timeMs = this.#nextTime();
    if (cut.identity !== this.#identity) this.#chains.clear();
    this.#identity = cut.identity;
    // A cluster with a new history must prove its ID before anything else is written.
    const isKnown = cut.identity === this.#last?.identity;
    const coordination = isKnown ? undefined : await this.#addStore(COORDINATION, cut);
    // All exports start now, before the stores compact the revisions of the cut.
    const addingStores = Object.keys(cut.revisions).map(
      async (name) =>
        [
          name,
          (name === COORDINATION && coordination) || (await this.#addStore(name, cut)),
        ] as const,
    );
    const addingSections = layout.sections.map(
      async (section) => [section.name, await this.#addSection(section, cut, timeMs)] as const,
    );
    await Promise.allSettled([...addingStores, ...addingSections]);
    const stores = new Map(await Promise.all(addingStores));
    const sections = new Map(await Promise.all(addingSections));
    const added = [...stores.values(), ...sections.values()];
    if (added.some(({ part }) => part && part.after === undefined)) {
      // Only a listing has the sizes after encryption.
      this.#fullPartBytes = sizesOf(await (await Catalog.of(this.#place.plain)).newestFullParts());
    }
    const { placement, notIncluded } = layout;
    const point: RestorePoint = {
      timeMs,
      identity: cut.identity,
      placement,
      stores: Object.fromEntries([...stores].map(([name, { atCut }]) => [name, atCut])),
      sections: Object.fromEntries(
        layout.sections.map(({ name, storesChanges }) => {
          const { saved } = sections.get(name)!;
          return [name, storesChanges ? { ...saved, position: undefined } : saved];
        }),
      ),
      notIncluded,
      fullPartBytes: this.#fullPartBytes,
    };
    const last = this.#last;
    const hasNewParts = [...stores.values()].some(({ part }) => part);
    // A restore point that is dated in the future cannot stand for the present.
    if (last && last.timeMs <= timeMs && !hasNewParts && hasSameData(last, point)) {
      return { point: last, isNew: false, notIncluded, stores, sections };
    }
    if (this.#clock.wallTime() - this.#loadedAtMs > GRACE_MS / 2) await this.#requireParts(point);
    await writeManifest(this.#place.plain, newManifestName(this.#newestMs, timeMs), point);
    this.#kind = this.#options.kind ?? "incremental";
    this.#last = point;
    return { point, isNew: true, notIncluded, stores, sections };
  }

  /** Waits for consolidations that are in progress. */
  async stop(): Promise<void> {
    await Promise.all([...this.#writers.values()].map((writer) => writer.stop()));
    this.#writers.clear();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  /** Reads the cluster's layout, and the newest restore point, which the next one extends. */
  async #load(): Promise<ClusterLayout> {
    const loadedAtMs = this.#clock.wallTime();
    const layout = await this.#cluster.layout();
    if (layout.isEncrypted && !this.#place.hasKeys && !this.#options.plaintext) {
      const advice = "pass --keys DIRECTORY, or --plaintext if the place encrypts by itself";
      const message = `the cluster is encrypted, and its backup would not be; ${advice}`;
      throw new ClusterError("invalid-option", message);
    }
    const catalog = await Catalog.of(this.#place.plain);
    const storeParts = await catalog.storeParts();
    const [newestPart] = storeParts.toSorted((one, other) => other.madeAtMs - one.madeAtMs);
    const newest = catalog.manifests.at(-1);
    // A corrupt manifest or an incomplete chain is not extended: a full part is written instead.
    this.#last = newest && (await unlessBroken(() => readManifest(this.#place.plain, newest.name)));
    if (this.#kind !== "full") await this.#checkChains(catalog, storeParts, newestPart);
    const rivals = await describeRivals(this.#place, catalog);
    if (rivals) this.#options.onWarning?.(`No backup will be pruned, because ${rivals}.`);
    if (catalog.startMs === Infinity) {
      const startMs = Math.max(loadedAtMs, (newestPart?.madeAtMs ?? 0) + 1);
      await this.#place.plain.put(startName(startMs), (async function* () {})());
    }
    this.#newestMs = Math.max(this.#newestMs, newest?.timeMs ?? 0, newestPart?.madeAtMs ?? 0);
    const known = new Map(this.#chains);
    this.#chains.clear();
    // Another cluster has written last. New writers list its parts, and so answer with their own.
    const own = writerOf({ storeId: newestPart?.storeId, history: this.#identity });
    if (newestPart?.writer && newestPart.writer !== own) await this.stop();
    this.#identity = this.#last?.identity;
    for (const [name, saved] of Object.entries(this.#last?.sections ?? {})) {
      const parts = await unlessBroken(async () => catalog.chainTo(saved.part));
      let chain = parts && (await this.#chainToExtend(name, saved, parts, catalog));
      if (chain && layout.sections.some((each) => each.name === name && each.storesChanges)) {
        chain = await this.#withState(chain, catalog, known.get(name));
      }
      if (chain) this.#chains.set(name, chain);
    }
    this.#layout = layout;
    this.#loadedAtMs = loadedAtMs;
    return layout;
  }

  /** Checks the keys. Requests a full backup after a rotation, or if a full part changed in size. */
  async #checkChains(
    catalog: Catalog,
    storeParts: readonly ArchivedPart[],
    newestPart: StoredObject | undefined,
  ): Promise<void> {
    const fullParts = await catalog.newestFullParts();
    const recorded = this.#last?.fullPartBytes ?? {};
    const isIntact = ({ name, bytes }: StoredObject): boolean =>
      bytes === (recorded[name] ?? bytes);
    const newest = newestPart ? [newestPart] : [];
    const { hasKeys } = this.#place;
    const ends = hasKeys ? (await this.#chainEnds(catalog, storeParts)).filter(isIntact) : newest;
    await requireKeys(this.#place, ends);
    const oldKey = await findOtherKey(this.#place, ends, this.#key);
    if (oldKey !== undefined) {
      this.#kind = "full";
      this.#options.onWarning?.(describeRotation(oldKey));
    }
    for (const { name, bytes } of fullParts.filter((part) => !isIntact(part))) {
      this.#kind = "full";
      this.#options.onWarning?.(
        `${name} has ${bytes} bytes instead of ${recorded[name]}, so a full backup is made. ` +
          "Run `backup verify` to see which restore points are affected.",
      );
    }
    this.#fullPartBytes = sizesOf(fullParts);
  }

  /** Returns the full part and the last part of each chain that the next restore point extends. */
  async #chainEnds(catalog: Catalog, storeParts: readonly ArchivedPart[]): Promise<StoredObject[]> {
    const ends: (StoredObject | undefined)[] = [];
    for (const name of this.#last ? Object.keys(this.#last.stores) : await catalog.stores()) {
      const parts = storeParts.filter(({ store }) => store === name);
      ends.push(
        parts.findLast(({ after }) => after === undefined),
        parts.at(-1),
      );
    }
    for (const { part } of Object.values(this.#last?.sections ?? {})) {
      const parts = await unlessBroken(async () => catalog.chainTo(part));
      ends.push(parts?.[0], parts?.at(-1));
    }
    return [...new Set(ends)].filter((part) => part !== undefined);
  }

  /** Returns the time of a new restore point, and advances the time that orders the objects. */
  #nextTime(): number {
    const nowMs = this.#clock.wallTime();
    const newestMs = this.#newestMs;
    this.#newestMs = Math.max(nowMs, newestMs + 1);
    const wasBehind = this.#isClockBehind;
    this.#isClockBehind = newestMs - nowMs > CLOCK_TOLERANCE_MS;
    if (!this.#isClockBehind) return this.#newestMs;
    if (!wasBehind) {
      this.#options.onWarning?.(
        `This machine's clock shows ${isoTime(nowMs)}, but an earlier backup is dated ` +
          `${isoTime(newestMs)}. One of the clocks was wrong. \`backup prune\` retains all ` +
          "newer backups until that date; to avoid this, back up to a new place.",
      );
    }
    return nowMs;
  }

  async #chainToExtend(
    name: string,
    saved: SavedSection,
    [full, ...later]: readonly StoredSectionPart[],
    { manifests }: Catalog,
  ): Promise<Chain | undefined> {
    const kind = this.#kind;
    if (!full || kind === "full") return undefined;
    const budgetBytes = Math.max(full.bytes, MIN_BUDGET_BYTES);
    if (kind !== "differential" || later.length === 0) {
      const cost = later.reduce((sum, { bytes }) => sum + bytes + PART_BYTES, 0);
      return { saved, last: later.at(-1) ?? full, budgetBytes: budgetBytes - cost };
    }
    // The position of the full part is in the manifest that was written with it.
    const first = manifests.find(({ timeMs }) => timeMs === full.timeMs);
    const point = first && (await unlessBroken(() => readManifest(this.#place.plain, first.name)));
    const base = point?.sections[name];
    return base?.part === full.name ? { saved: base, last: full, budgetBytes } : undefined;
  }

  /** Adds the position that the manifest omits. Returns undefined if the parts cannot be read. */
  async #withState(chain: Chain, catalog: Catalog, known?: Chain): Promise<Chain | undefined> {
    const { name } = chain.last;
    try {
      const parts = catalog.chainTo(name).map((part) => () => this.#place.reading.get(part.name));
      const end =
        (known?.last.name === name && known.end) || (await (await loadQueue()).readChainEnd(parts));
      return { ...chain, end, saved: { ...chain.saved, position: end.state } };
    } catch (error) {
      if (isProgrammingError(error)) throw error;
      this.#options.onWarning?.(
        `${name} cannot be continued (${messageOf(error)}), so a full backup of the queue is made. ` +
          "Run `backup verify` to see which restore points are affected.",
      );
      return undefined;
    }
  }

  async #addStore(
    name: string,
    { identity, revisions }: Cut,
  ): Promise<CreatedBackup & { atCut: Position }> {
    const { isFollowing, onProgress, onFailure } = this.#options;
    const revision = revisions[name]!;
    const archive = new Archive(
      // `#load` has checked the encryption, also of the sections.
      { objects: this.#place.writing, store: name, plaintext: true },
      { clock: this.#clock },
    );
    const writer =
      this.#writers.get(name) ??
      archive.writer(this.#sourceOf(name), {
        ...(!isFollowing && { consolidateEveryMs: Infinity }),
        ...(onFailure && { onFailure }),
      });
    this.#writers.set(name, writer);
    // The coordination store's ID stands for the cluster. Another store has a new ID if the restore
    // point that the cluster was restored from did not have it.
    const last = this.#last;
    const mayBeNew = last !== undefined && (last.identity !== identity || !(name in last.stores));
    const created = await writer
      .add({
        kind: this.#kind,
        newHistory: name !== COORDINATION && mayBeNew,
        onProgress: (bytes, about) => onProgress?.(name, bytes, about),
      })
      .catch((error: unknown) => {
        throw error instanceof KvError && error.isStoreReplaced
          ? anotherCluster(this.#place, name, error)
          : error;
      });
    if (created.position.revision < revision) {
      throw new ClusterError("not-ready", `${name} was replaced during the backup; try again`);
    }
    const atCut = { history: created.position.history, revision };
    // A full part starts at the store's compacted revision, which may have passed the cut.
    if (created.part?.fromRevision === 0 && created.position.revision > revision) {
      const { parts } = await archive.locate(atCut);
      // A cut at the end of the previous chain would be restored from that chain.
      if ((await findOtherKey(this.#place, parts.slice(0, 1), this.#key)) !== undefined) {
        const message = `${name} changed during the first backup with a new key; try again`;
        throw new ClusterError("not-ready", message);
      }
    }
    // A restored store also starts with a compacted history, but that is not the cause.
    const isReplaced =
      created.fullSince === "forgotten" && identity !== (this.#last?.identity ?? identity);
    return { ...created, atCut, ...(isReplaced && { fullSince: "another-store" }) };
  }

  /** The parts of all stores get the cluster's history, so that they have the same writer. */
  #sourceOf(name: string): BackupSource {
    const store = this.#cluster.store(name);
    return {
      exportFrom: async (revision) => ({
        ...(await store.exportFrom(revision)),
        history: this.#identity,
      }),
    };
  }

  /** While following, a section that fails or is slow must not delay the others' backups. */
  async #addSection(section: SectionLayout, cut: Cut, timeMs: number): Promise<AddedSection> {
    const { name, mayLag, isAlwaysFull } = section;
    const chain = this.#chains.get(name);
    const fallback = this.#options.isFollowing && mayLag ? chain?.saved : undefined;
    try {
      const captured = cut.sections[name] ?? { failure: "the cluster no longer has it" };
      if ("failure" in captured) {
        throw new ClusterError("not-ready", `${name}: ${captured.failure}`);
      }
      const { position } = captured;
      if (chain && isDeepStrictEqual(position, chain.saved.position)) {
        return this.#keep(name, chain, position, timeMs);
      }
      const startedMs = this.#clock.now();
      if (fallback && startedMs < (this.#restUntilMs.get(name) ?? -Infinity)) {
        return { saved: fallback, lag: "its export is slow, and is repeated less often" };
      }
      const added = await this.#export(section, chain, position, timeMs);
      const endedMs = this.#clock.now();
      if (isAlwaysFull) this.#restUntilMs.set(name, endedMs + REST_FACTOR * (endedMs - startedMs));
      return added;
    } catch (error) {
      if (!fallback || isProgrammingError(error)) throw error;
      return { saved: fallback, lag: messageOf(error) };
    }
  }

  async #export(
    { name, storesChanges }: SectionLayout,
    chain: Chain | undefined,
    position: unknown,
    timeMs: number,
  ): Promise<AddedSection> {
    const base = chain && chain.budgetBytes > 0 ? chain : undefined;
    const exported = await this.#cluster.exportSection(name, position, base?.saved.position);
    if (base && exported.isEmpty) return this.#keep(name, base, position, timeMs);
    const before = exported.isFull ? undefined : base;
    const { chunks, end } = storesChanges
      ? (await loadQueue()).extendChain(before?.end, position, exported.chunks)
      : { chunks: exported.chunks, end: undefined };
    const named = newSectionPart(name, this.#newestMs, before?.last.id);
    const { onProgress } = this.#options;
    let bytes = 0;
    async function* counted(): AsyncGenerator<Uint8Array> {
      for await (const chunk of chunks) {
        yield chunk;
        bytes += chunk.length;
        onProgress?.(name, bytes, 0);
      }
    }
    await this.#place.writing.put(named.name, counted());
    const part = { ...named, bytes };
    const saved = { part: part.name, position, timeMs };
    const budgetBytes = before
      ? before.budgetBytes - bytes - PART_BYTES
      : Math.max(bytes, MIN_BUDGET_BYTES);
    this.#chains.set(name, { saved, last: part, budgetBytes, end });
    return { saved, part };
  }

  /** Records that a chain also holds the state at a later position. */
  #keep(name: string, chain: Chain, position: unknown, timeMs: number): AddedSection {
    const saved = { part: chain.saved.part, position, timeMs };
    this.#chains.set(name, { ...chain, saved });
    return { saved };
  }

  /** `prune` may have removed parts of a backup that took longer than its grace period. */
  async #requireParts({ stores, sections }: RestorePoint): Promise<void> {
    const catalog = await Catalog.of(this.#place.reading);
    for (const { part } of Object.values(sections)) catalog.chainTo(part);
    for (const [name, position] of Object.entries(stores)) {
      await catalog.archive(name).locate(position);
    }
  }
}

function anotherCluster(place: Place, store: string, cause: KvError): ClusterError {
  const [problem] = cause.message.split(". ");
  const message =
    `${place.name} has the backups of another cluster (${store}: ${problem}). If this cluster ` +
    "has lost its data, mount its volume or restore it; otherwise back up to another place";
  return new ClusterError("invalid-option", message, { cause });
}

function hasSameData(one: RestorePoint, other: RestorePoint): boolean {
  const parts = ({ sections }: RestorePoint) => Object.values(sections).map(({ part }) => part);
  return isDeepStrictEqual([one.stores, parts(one)], [other.stores, parts(other)]);
}

function sizesOf(objects: readonly StoredObject[]): Record<string, number> {
  return Object.fromEntries(objects.map(({ name, bytes }) => [name, bytes]));
}
