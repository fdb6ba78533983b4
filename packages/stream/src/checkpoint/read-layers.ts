import type {
  CheckpointLayer,
  OperatorLayer,
  StoredBytes,
  StoredLayer,
} from "../core/state/layer.ts";
import { StreamError } from "../base/stream-error.ts";

export function readBytes(bytes: Uint8Array | StoredBytes): Uint8Array | Promise<Uint8Array> {
  return bytes instanceof Uint8Array ? bytes : bytes.read();
}

/** Loads a layer into memory. `giveWay` is called after each key group that was read. */
export async function readLayer(
  { id, operators }: StoredLayer,
  giveWay: () => Promise<void> = async () => {},
): Promise<CheckpointLayer> {
  const read = new Map<string, OperatorLayer>();
  for (const [operator, { own, groups: stored }] of operators) {
    const groups = new Map<number, Uint8Array>();
    for (const [group, bytes] of stored) {
      const loaded = await readBytes(bytes);
      if (loaded.length > 0) groups.set(group, loaded);
      if (loaded !== bytes) await giveWay();
    }
    read.set(operator, { own, groups });
  }
  return { id, operators: read };
}

/** Same as `readLayer`, but returns `undefined` if the layer is corrupt. */
export async function readIfWhole(layer: StoredLayer): Promise<CheckpointLayer | undefined> {
  try {
    return await readLayer(layer);
  } catch (error) {
    if (error instanceof StreamError && error.code === "state-failed") return undefined;
    throw error;
  }
}
