/** A model of the stores: the effects of the core, as atomic steps on plain data. */
import type { Effect } from "../../src/core/effects.ts";
import {
  byStart,
  contains,
  type Extent,
  isOwner,
  overlaps,
  type Ownership,
} from "../../src/core/ownership.ts";

export interface Store {
  records: Ownership[];
  lastAdmission?: string;
  vote?: string;
  isCandidate?: boolean;
  data: Record<string, number>;
}

export interface Model {
  readonly stores: Record<string, Store>;
  /** The last acknowledged value of each key in the key space. */
  readonly acknowledged: Record<string, number>;
  /** The keys that must still be adopted, and their groups. */
  readonly strays: Record<string, string>;
}

export const recordsOf = (model: Model): Ownership[] =>
  Object.values(model.stores).flatMap(({ records }) => records);

export const serverOf = (model: Model, key: string): Ownership | undefined =>
  recordsOf(model).find((record) => record.state === "serving" && contains(record, key));

const keysIn = (store: Store, extent: Extent): string[] =>
  Object.keys(store.data)
    .filter((key) => contains(extent, key))
    .toSorted();

const isSame = (a: Ownership, b: Ownership): boolean =>
  a.id === b.id && a.state === b.state && a.start === b.start;

/** The value of a stray key, as the opaque bytes that the core passes on. */
const valueOf = ({ revision }: { revision: number }): number => revision;

/** Applies an effect to the model in place, and returns its result. */
export function apply(model: Model, effect: Effect): unknown {
  const { stores } = model;
  const exists = (record: Ownership): boolean =>
    stores[record.group].records.some((each) => isSame(each, record));
  switch (effect.kind) {
    case "read": {
      const { records, lastAdmission, vote, isCandidate } = stores[effect.args[0]];
      return { records, lastAdmission, vote, isCandidate };
    }
    case "count":
      return keysIn(stores[effect.args[0]], effect.args[1]).length;
    case "replace": {
      const [before, after] = effect.args;
      const store = stores[before[0].group];
      // Like the executor, this succeeds if the wanted record exists already.
      if (!before.every(exists)) return after[0] && exists(after[0]) ? 1 : undefined;
      const others = store.records.filter((each) => !before.some((old) => isSame(old, each)));
      store.records = [...others, ...after].toSorted(byStart);
      return 1;
    }
    case "admit": {
      const [record, lastAdmission] = effect.args;
      const store = stores[record.group];
      if (store.lastAdmission !== lastAdmission) return false;
      if (record.state === "importing" && keysIn(store, record).length > 0) return false;
      store.records = [...store.records, record].toSorted(byStart);
      store.lastAdmission = record.id;
      return true;
    }
    case "nominate":
      stores[effect.args[0]].isCandidate = true;
      return undefined;
    case "vote":
      return (stores[effect.args[0]].vote ??= effect.args[1]);
    case "copy": {
      const [claim, , importing] = effect.args;
      // A copy with nothing to write does not notice that its import is gone.
      if (!exists(importing)) return { kind: "copied", keys: 0 };
      const source = stores[claim.group];
      for (const key of keysIn(source, claim)) stores[importing.group].data[key] = source.data[key];
      return { kind: "copied", keys: 0 };
    }
    case "purge": {
      const [dropped, extent] = effect.args;
      const store = stores[dropped.group];
      if (exists(dropped)) for (const key of keysIn(store, extent)) delete store.data[key];
      return undefined;
    }
    default:
      return applyAdoption(model, effect);
  }
}

function applyAdoption(model: Model, effect: Effect): unknown {
  const { stores } = model;
  switch (effect.kind) {
    case "readStrays": {
      const [group, extent, lastAdmission] = effect.args;
      const store = stores[group];
      if (store.lastAdmission !== lastAdmission) return undefined;
      return keysIn(store, extent).map((key) => ({ key, revision: store.data[key] }));
    }
    case "insert":
      return effect.args[0].filter((stray) => {
        const server = serverOf(model, stray.key);
        if (!server) throw new Error("unavailable");
        const value = (stores[server.group].data[stray.key] ??= valueOf(stray));
        model.acknowledged[stray.key] ??= value;
        return value === valueOf(stray);
      });
    case "deleteStrays": {
      const [group, keys, lastAdmission] = effect.args;
      const store = stores[group];
      if (store.lastAdmission !== lastAdmission) return 0;
      const unchanged = keys.filter((stray) => store.data[stray.key] === valueOf(stray));
      for (const { key } of unchanged) {
        delete store.data[key];
        if (model.strays[key] === group) delete model.strays[key];
      }
      return unchanged.length;
    }
    default:
      throw new TypeError(`the model has no effect ${effect.kind}`);
  }
}

/** Returns the first invariant that the model violates. */
export function violationIn(model: Model): string | undefined {
  const records = recordsOf(model);
  for (const [at, a] of records.entries()) {
    for (const b of records.slice(at + 1).filter((other) => overlaps(a, other))) {
      if (a.group === b.group) return `${a.group} has overlapping records`;
      if (isOwner(a) && isOwner(b)) return `${a.group} and ${b.group} own the same keys`;
    }
  }
  const isDecided = ({ id, state }: Ownership): boolean =>
    state === "importing" && records.some((each) => each.id === id && each.state === "moved");
  for (const [key, value] of Object.entries(model.acknowledged)) {
    const holder = records.find(
      (each) => contains(each, key) && (isOwner(each) || isDecided(each)),
    );
    if (!holder || model.stores[holder.group].data[key] !== value) return `${key} is lost`;
  }
  for (const [key, group] of Object.entries(model.strays)) {
    if (!(key in model.stores[group].data)) return `the stray key ${key} is lost`;
  }
  return undefined;
}

/** Returns whatever remains of a move: a record that is not serving, or a key that is not served. */
export function leftoverIn(model: Model): string | undefined {
  const record = recordsOf(model).find(({ state }) => state !== "serving");
  if (record) return `${record.group} still has a ${record.state} record`;
  for (const [group, { data }] of Object.entries(model.stores)) {
    const isGarbage = (key: string): boolean =>
      serverOf(model, key)?.group !== group && model.strays[key] !== group;
    if (Object.keys(data).some(isGarbage)) return `${group} still has a copy`;
  }
  return undefined;
}
