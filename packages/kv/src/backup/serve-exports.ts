import { type ReplicatedLog, ReplicationError } from "@quorate/replication";
import { type Clock, pause } from "@quorate/runtime";
import { unsupportedRelease } from "@quorate/runtime/internal";
import type { Transport, TransportStream, Unsubscribe } from "@quorate/transport";
import { commandErrorCode, KvError } from "../kv-error.ts";
import type { KvStateMachine } from "../kv-state-machine.ts";
import { addFrame, readFrames } from "../protocol/frames.ts";
import { historyOf, identityOf, storeIdOf } from "../protocol/store-identity.ts";
import { exportsOf, exportsWithoutIdOf } from "../protocol/store-protocol.ts";
import type { BackupPart } from "./export-backup.ts";
import {
  decodeExportRequest,
  encodeExportResponse,
  type ExportRequest,
  type ExportResponse,
} from "./export-codec.ts";

type Rejection = Extract<ExportResponse, { readonly kind: "unreadable" | "refused" }>;

/** Serves backup parts to clients. Any node can serve them. */
export function serveExports(
  log: ReplicatedLog<KvStateMachine>,
  transport: Transport,
  protocol: string,
  clock: Clock,
): Unsubscribe {
  const serve = async (stream: TransportStream, describesStore: boolean): Promise<void> => {
    for await (const frame of readFrames(stream)) {
      const part = await exportPart(log, decodeExportRequest(frame), describesStore);
      if ("kind" in part) await writeFrame(stream, encodeExportResponse(part));
      else await sendPart(stream, part, clock);
      return stream.end();
    }
  };
  const subscriptions = [
    transport.onStream(exportsOf(protocol), (_from, stream) => serve(stream, true)),
    transport.onStream(exportsWithoutIdOf(protocol), (_from, stream) => serve(stream, false)),
    transport.onStream(`${protocol}/export`, (from, stream) =>
      stream.reset(unsupportedRelease(`client "${from}"`)),
    ),
  ];
  return () => {
    for (const unsubscribe of subscriptions) unsubscribe();
  };
}

/** Exports through a linearizable read, so that the part includes every acknowledged write. */
async function exportPart(
  log: ReplicatedLog<KvStateMachine>,
  { fromRevision, timeoutMs }: ExportRequest,
  describesStore: boolean,
): Promise<BackupPart | Rejection> {
  try {
    const exported = (): BackupPart => {
      if (!describesStore) return log.machine.exportAs(undefined, fromRevision);
      const identity = identityOf(log);
      const part = log.machine.exportAs(storeIdOf(identity), fromRevision);
      const history = identity && historyOf(identity);
      return { ...part, history, isStoreEncrypted: log.isEncrypted ?? false };
    };
    return (await log.read(exported, { timeoutMs })).value;
  } catch (error) {
    const code = commandErrorCode(error);
    if (code !== undefined) {
      const { compactRevision = 0 } = error as KvError;
      return { kind: "refused", code, compactRevision };
    }
    if (error instanceof ReplicationError) return { kind: "unreadable" };
    throw error;
  }
}

async function sendPart(stream: TransportStream, part: BackupPart, clock: Clock): Promise<void> {
  let hasResponded = false;
  // Leaving the loop releases the part's view of the store, so enter it before anything can fail.
  for await (const chunk of part) {
    if (!hasResponded) {
      await sendHashes(stream, part, clock);
      if (part.isStoreEncrypted !== undefined) {
        await writeFrame(stream, encodeExportResponse({ kind: "store", ...part }));
      }
      await writeFrame(stream, encodeExportResponse({ kind: "part", ...part }));
    }
    hasResponded = true;
    await writeFrame(stream, chunk);
  }
  await writeFrame(stream, new Uint8Array(0));
}

async function sendHashes(stream: TransportStream, part: BackupPart, clock: Clock): Promise<void> {
  const hashes = await part.stateHashes?.(async () => {
    // This resets the client's timeout, and throws if the client has disconnected.
    await writeFrame(stream, encodeExportResponse({ kind: "hashing" }));
    await pause(clock, 1, []);
  });
  if (hashes) await writeFrame(stream, encodeExportResponse({ kind: "hashes", ...hashes }));
}

async function writeFrame(stream: TransportStream, message: Uint8Array): Promise<void> {
  const frame: Uint8Array[] = [];
  addFrame(frame, message);
  await stream.write(Buffer.concat(frame));
}
