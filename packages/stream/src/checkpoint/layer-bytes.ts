import type { CheckpointLayer, StoredLayer, StoredOperatorLayer } from "../core/state/layer.ts";

/** Returns the encoded size of the state in `layers`. */
export function bytesOfLayers(layers: readonly CheckpointLayer[]): number {
  let bytes = 0;
  for (const { operators } of layers) {
    for (const layer of operators.values()) bytes += bytesOf(layer);
  }
  return bytes;
}

/** Returns the encoded size of the state in `layers`, by operator ID. */
export function bytesById(layers: readonly StoredLayer[]): ReadonlyMap<string, number> {
  const bytes = new Map<string, number>();
  for (const { operators } of layers) {
    for (const [id, layer] of operators) {
      bytes.set(id, (bytes.get(id) ?? 0) + bytesOf(layer));
    }
  }
  return bytes;
}

function bytesOf({ groups, own }: StoredOperatorLayer): number {
  let bytes = 0;
  for (const group of groups.values()) bytes += group.length ?? 0;
  for (const state of own) bytes += state.length;
  return bytes;
}
