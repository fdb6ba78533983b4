import { type ReplicatedLog, ReplicationError } from "@quorate/replication";
import type { Transport, TransportStream, Unsubscribe } from "@quorate/transport";
import { commandErrorCode, KvError } from "../kv-error.ts";
import type { KvStateMachine } from "../kv-state-machine.ts";
import { addFrame, readFrames } from "../protocol/frames.ts";
import {
  decodeExportRequest,
  encodeExportAnswer,
  type ExportAnswer,
  type ExportRequest,
} from "./export-codec.ts";
import type { BackupPart } from "./export-backup.ts";

/** Serves backup parts to clients. Any node can serve them. */
export function serveExports(
  log: ReplicatedLog<KvStateMachine>,
  transport: Transport,
  protocol: string,
): Unsubscribe {
  return transport.onStream(protocol, async (_from, stream) => {
    for await (const frame of readFrames(stream)) {
      await send(stream, await partOf(log, decodeExportRequest(frame)));
      return stream.end();
    }
  });
}

/** Exports through a linearizable read, so that the part includes every acknowledged write. */
async function partOf(
  log: ReplicatedLog<KvStateMachine>,
  { fromRevision, timeoutMs }: ExportRequest,
): Promise<BackupPart | Exclude<ExportAnswer, { readonly kind: "part" }>> {
  try {
    const exported = (): BackupPart => log.machine.exportFrom(fromRevision);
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

async function send(
  stream: TransportStream,
  part: BackupPart | Exclude<ExportAnswer, { readonly kind: "part" }>,
): Promise<void> {
  const write = async (message: Uint8Array): Promise<void> => {
    const frame: Uint8Array[] = [];
    addFrame(frame, message);
    await stream.write(Buffer.concat(frame));
  };
  if ("kind" in part) return write(encodeExportAnswer(part));
  let hasResponded = false;
  // Leaving the loop releases the part's view of the store, so enter it before anything can fail.
  for await (const chunk of part) {
    if (!hasResponded) await write(encodeExportAnswer({ kind: "part", ...part }));
    hasResponded = true;
    await write(chunk);
  }
  await write(new Uint8Array(0));
}
