import type { ReplicatedLog } from "../replicated-log.ts";
import { encodeEntry, type TransferEntry } from "./entry.ts";
import type { Replica } from "./replica.ts";
import { encodeState } from "./state/state-codec.ts";

/** The state that a transfer installs on all replicas. */
export interface StateToSend {
  readonly state: object;
  readonly version: number;
  /** Keeps batches suspended afterwards, so that a migration can follow. */
  readonly hold: boolean;
}

/** Bytes of state in one log entry. `log.maxCommandBytes` must leave room for this. */
export const PART_BYTES: number = 256 * 1024;

/**
 * Replaces the state of all replicas. It suspends batches, calls `choose` once the local state can
 * no longer change, and sends the result through the log. `choose` returns `undefined` to cancel.
 *
 * Resolves to whether the state is known to be installed. A transfer that is left unfinished, for
 * example by a crash, is aborted by the other nodes.
 */
export async function sendState(
  log: ReplicatedLog<Replica>,
  id: string,
  choose: () => StateToSend | undefined,
): Promise<boolean> {
  const replica = log.machine;
  const commit = async (entry: TransferEntry): Promise<boolean> =>
    (await log.propose(encodeEntry(entry), { forward: true })).kind === "committed";
  const isCurrent = (): boolean => replica.transfer?.id === id;

  const replaces = replica.transfer?.isHeld ? replica.transfer.id : undefined;
  if (!(await commit({ kind: "begin", id, replaces }))) return false;
  let isInstalled = false;
  try {
    await log.read(() => {});
    const chosen = isCurrent() ? choose() : undefined;
    if (!chosen) return false;
    let part = 0;
    let frame = 0;
    for (const encoded of encodeState(chosen.state)) {
      for (let at = 0; at < encoded.length; at += PART_BYTES) {
        const bytes = encoded.subarray(at, at + PART_BYTES);
        const isSent = await commit({ kind: "part", id, part: part++, frame, bytes });
        // After an abort, batches change the state that is being encoded.
        if (!isSent || !isCurrent()) return false;
      }
      frame++;
    }
    const { version, hold } = chosen;
    if (!(await commit({ kind: "install", id, parts: part, version, hold }))) return false;
    await log.read(() => {});
    isInstalled = replica.isTrusted && replica.version >= version;
    return isInstalled;
  } finally {
    if (!isInstalled) await commit({ kind: "abort", id });
  }
}
