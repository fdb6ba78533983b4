import type { BackupPart } from "../backup/export-backup.ts";
import type { StoredObject } from "./object-store.ts";

/** A backup part stored in an archive. */
export interface ArchivedPart extends StoredObject {
  /** The name of the store, if it has one. */
  readonly store: string | undefined;
  /**
   * The time at which the backup started, in ms since 1970. It contains every write acknowledged
   * before then.
   */
  readonly madeAtMs: number;
  /** The first revision in the part, or 0 for a full part, which needs no other. */
  readonly fromRevision: number;
  /** The last revision in the part. */
  readonly revision: number;
  /** Same as `BackupPart.mark`. */
  readonly mark: string;
  /** The mark of the preceding part, or undefined for a full part. */
  readonly after: string | undefined;
}

/** An object's name encodes all of the part's metadata, so that listing needs no reads. */
const NAME =
  /^(?:([A-Za-z0-9._-]{1,64})_)?(\d{4})(\d\d)(\d\d)T(\d\d)(\d\d)(\d\d\.\d{3})Z_(\d+)-(\d+)_([0-9a-f]{16}|full)_([0-9a-f]{16})\.kv$/;

export function nameOf(
  part: BackupPart,
  { store, madeAtMs }: Pick<ArchivedPart, "store" | "madeAtMs">,
): string {
  const time = new Date(madeAtMs).toISOString().replaceAll(/[-:]/g, "");
  const { fromRevision, revision, mark, after = "full" } = part;
  return `${store === undefined ? "" : `${store}_`}${time}_${fromRevision}-${revision}_${after}_${mark}.kv`;
}

/** Parses an object's name. Returns undefined if the object is not a backup part. */
export function partOf({ name, bytes }: StoredObject): ArchivedPart | undefined {
  const found = NAME.exec(name);
  if (!found) return undefined;
  const [, store, year, month, day, hours, minutes, seconds, from, last, after, mark] = found;
  const time = `${year}-${month}-${day}T${hours}:${minutes}:${seconds}Z`;
  return {
    store,
    name,
    bytes,
    madeAtMs: Date.parse(time),
    fromRevision: Number(from),
    revision: Number(last),
    mark: mark!,
    after: after === "full" ? undefined : after,
  };
}

/** The fixed cost of restoring one more object, expressed in bytes. */
const OBJECT_BYTES = 65_536;

/** Determines which parts can be restored, and the cheapest chain of parts that leads to each. */
export class Chains {
  /** For each `endOf` position, the cheapest part that ends there. */
  readonly #ends = new Map<string, ArchivedPart>();
  /** For each restorable part, its predecessor and the total cost of its chain. */
  readonly #links = new Map<
    ArchivedPart,
    { readonly before?: ArchivedPart; readonly cost: number }
  >();

  constructor(parts: readonly ArchivedPart[]) {
    for (const part of parts.toSorted((a, b) => a.revision - b.revision)) {
      const { after } = part;
      const before = this.#ends.get(beginOf(part));
      if (after !== undefined && !before) continue;
      const cost = part.bytes + OBJECT_BYTES + (before ? this.#links.get(before)!.cost : 0);
      this.#links.set(part, before ? { before, cost } : { cost });
      const known = this.#ends.get(endOf(part));
      if (!known || cost < this.#links.get(known)!.cost) this.#ends.set(endOf(part), part);
    }
  }

  has(part: ArchivedPart): boolean {
    return this.#links.has(part);
  }

  /** Returns the chain from a full part to `part`, or an empty array if a link is missing. */
  to(part: ArchivedPart): readonly ArchivedPart[] {
    const chain: ArchivedPart[] = [];
    for (let at = this.has(part) ? part : undefined; at; at = this.#links.get(at)?.before) {
      chain.push(at);
    }
    return chain.toReversed();
  }

  /** Same as `to`, but may end with a cheaper part that reaches the same position. */
  toEndOf(part: ArchivedPart): readonly ArchivedPart[] {
    return this.to(this.#ends.get(endOf(part)) ?? part);
  }
}

/** The position in the store's history at which a part ends. */
export function endOf({ revision, mark }: ArchivedPart): string {
  return `${revision} ${mark}`;
}

/** The position at which a part's predecessor must end. */
export function beginOf({ fromRevision, after }: ArchivedPart): string {
  return `${fromRevision - 1} ${after}`;
}
