import { ChunkSource } from "../../chunk-source.ts";
import { ReplicationError } from "../../replication-error.ts";
import type { StoredKey } from "../keys/stored-keys.ts";
import type { FrozenState } from "../state/frozen-state.ts";
import { decodeValue, encodeState, StateDecoder } from "../state/state-codec.ts";
import { StateSize } from "../state/state-size.ts";
import type { ScheduledCall } from "../timers/timers.ts";

/** The contents of a snapshot or a backup. */
export interface StateImage {
  readonly header: object;
  readonly state: object;
  readonly timers: readonly ScheduledCall[];
  readonly keys?: readonly StoredKey[] | undefined;
}

type ImageKind = "snapshot" | "backup";

/** Followed by the format's number. 1 has no timers, and 2 and 3 have some. */
const MAGIC: Record<ImageKind, string> = {
  snapshot: "quorate-replica-",
  backup: "quorate-replica-backup-",
};
/** The number that is written. */
const FORMAT: Record<ImageKind, number> = { snapshot: 3, backup: 2 };
/** The number of an image with idempotency keys. Release 0.3.0 rejects it, and reads any other. */
const FORMAT_WITH_KEYS = 4;

/** Encodes the header immediately, and the rest as the result is read. */
export function encodeImage(
  kind: ImageKind,
  { header, state, timers, keys, frozen }: StateImage & { readonly frozen: FrozenState },
): Iterable<Uint8Array> {
  const encodedHeader = Buffer.concat([...encodeState(header)]);
  return (function* () {
    yield Buffer.from(`${MAGIC[kind]}${keys?.length ? FORMAT_WITH_KEYS : FORMAT[kind]}`);
    yield lengthPrefixed(encodedHeader);
    for (const root of keys?.length ? [state, timers, keys] : [state, timers]) {
      for (const frame of encodeState(root, frozen)) yield lengthPrefixed(frame);
      yield lengthPrefixed(new Uint8Array(0));
    }
  })();
}

/** @throws {ReplicationError} `corrupt`. */
export async function decodeImage(
  kind: ImageKind,
  chunks: AsyncIterable<Uint8Array>,
): Promise<StateImage> {
  const source = new ChunkSource(chunks);
  const start = Buffer.from(await source.take(MAGIC[kind].length + 1)).toString("latin1");
  const hasKeys = start === `${MAGIC[kind]}${FORMAT_WITH_KEYS}`;
  const hasTimers = hasKeys || start === `${MAGIC[kind]}2` || start === `${MAGIC[kind]}3`;
  if (!hasTimers && start !== `${MAGIC[kind]}1`) {
    const message = `the ${kind} was not written by this version of replicate()`;
    throw new ReplicationError("corrupt", message);
  }
  const next = async (): Promise<Uint8Array> =>
    source.take(Buffer.from(await source.take(4)).readUInt32LE());
  const header = decodeValue(await next());
  const decodeFrames = async (): Promise<object> => {
    const decoder = new StateDecoder(new StateSize());
    for (let frame = await next(); frame.length > 0; frame = await next()) decoder.add(frame);
    return decoder.finish();
  };
  const state = await decodeFrames();
  const timers = hasTimers ? ((await decodeFrames()) as ScheduledCall[]) : [];
  const keys = hasKeys ? ((await decodeFrames()) as StoredKey[]) : [];
  for await (const rest of source.rest()) {
    if (rest.length > 0) throw new ReplicationError("corrupt", `the ${kind} has extra bytes`);
  }
  return { header, state, timers, keys };
}

function lengthPrefixed(frame: Uint8Array): Uint8Array {
  const bytes = Buffer.allocUnsafe(4 + frame.length);
  bytes.writeUInt32LE(frame.length);
  bytes.set(frame, 4);
  return bytes;
}
