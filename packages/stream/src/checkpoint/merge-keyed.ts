import { encodeChunk, joinChunks, rowsOfGroup } from "../core/state/group-chunks.ts";
import type { OwnState } from "../core/state/keyed-layers.ts";
import { LatestRows } from "../core/state/latest-rows.ts";
import type { EncodedRow } from "../core/state/layer-encoding.ts";
import type {
  StateCodec,
  StoredBytes,
  StoredLayer,
  StoredOperatorLayer,
} from "../core/state/layer.ts";

/**
 * Merges consecutive layers into one with the last row of each key. Each key group is merged when
 * it is read, so the state need not fit in memory.
 *
 * @param isAll Whether no layer precedes these. Deleted keys, and operators that are not in the
 * last layer, are then left out.
 */
export function mergeLayers(
  layers: readonly StoredLayer[],
  isAll: boolean,
  codec: StateCodec,
): StoredLayer {
  const last = layers.at(-1) as StoredLayer;
  const ids = new Set(layers.flatMap(({ operators }) => [...operators.keys()]));
  const operators = new Map<string, StoredOperatorLayer>();
  for (const id of ids) {
    if (isAll && !last.operators.has(id)) continue;
    const parts = layers.flatMap((layer) => layer.operators.get(id) ?? []);
    operators.set(id, mergeOperator(parts, isAll, codec));
  }
  return { id: last.id, operators };
}

function mergeOperator(
  parts: readonly StoredOperatorLayer[],
  isAll: boolean,
  codec: StateCodec,
): StoredOperatorLayer {
  const { own } = parts.at(-1) as StoredOperatorLayer;
  const groups = new Map<number, Uint8Array | StoredBytes>();
  const numbers = new Set(parts.flatMap((part) => [...part.groups.keys()]));
  // An operator without keyed rows stores no state names.
  const names = numbers.size > 0 ? namesOf(own, codec) : [];
  const sources = parts
    .filter((part) => part.groups.size > 0)
    .map((part) => ({ groups: part.groups, slots: slotsBy(namesOf(part.own, codec), names) }));
  for (const number of numbers) {
    const holding = sources.filter((part) => part.groups.has(number));
    const [only] = holding as [Source];
    if (holding.length === 1 && !isAll && !only.slots) {
      groups.set(number, only.groups.get(number) as Uint8Array | StoredBytes);
      continue;
    }
    const read = async (): Promise<Uint8Array> => {
      const rows = await mergedRows(holding, number, isAll, codec);
      return joinChunks(rows.length > 0 ? [encodeChunk(rows, codec)] : []);
    };
    groups.set(number, { read });
  }
  return { groups, own };
}

interface Source {
  readonly groups: ReadonlyMap<number, Uint8Array | StoredBytes>;
  /**
   * Reorders a row's slots to match the last layer, or `undefined` if they already do. A row has
   * one slot per state, in the order of its own layer's state names.
   */
  readonly slots: ((slots: readonly unknown[]) => readonly unknown[]) | undefined;
}

async function mergedRows(
  parts: readonly Source[],
  group: number,
  isAll: boolean,
  codec: StateCodec,
): Promise<readonly EncodedRow[]> {
  const rows = new LatestRows();
  for (const { groups, slots } of parts) {
    const stored = groups.get(group) as Uint8Array | StoredBytes;
    const bytes = stored instanceof Uint8Array ? stored : await stored.read();
    for (const row of rowsOfGroup(bytes, codec)) {
      // The slots of a part of a split row are entries of one collection, not states.
      const isReordered = slots && row.slots && row.part === undefined;
      rows.add(isReordered ? { ...row, slots: slots(row.slots) } : row);
    }
  }
  return rows.all().filter((row) => row.slots || !isAll);
}

/** Returns a function that reorders slots from `from` to `to`, unless the orders are equal. */
function slotsBy(
  from: readonly string[],
  to: readonly string[],
): ((slots: readonly unknown[]) => readonly unknown[]) | undefined {
  if (from.length === to.length && from.every((name, at) => name === to[at])) return undefined;
  const places = to.map((name) => from.indexOf(name));
  return (slots) => places.map((at) => (at < 0 ? undefined : slots[at]));
}

function namesOf(own: readonly Uint8Array[], codec: StateCodec): readonly string[] {
  return (codec.decode(own[0] as Uint8Array) as OwnState).names;
}
