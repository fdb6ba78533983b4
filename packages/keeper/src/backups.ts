// A backup is a snapshot in a file. A restore sends its znodes through the log.
import type { ReplicatedLog } from "@quorate/replication";
import {
  type Clock,
  createFile,
  type FileSystem,
  FileSystemError,
  pause,
  type Random,
} from "@quorate/runtime";
import { is, messageOf } from "@quorate/runtime/options";
import { encodeEntry, type RestoreStep } from "./core/entries.ts";
import type { KeeperMachine } from "./core/keeper-machine.ts";
import { readSnapshot } from "./core/snapshot.ts";
import type { KeeperState } from "./core/state.ts";
import { sizeOf } from "./core/tree.ts";
import { KeeperError, validate } from "./keeper-error.ts";
import { randomId } from "./server/write-queue.ts";

interface Environment {
  readonly clock: Clock;
  readonly random: Random;
  readonly fileSystem: FileSystem;
}

/** Time to wait for a leader, for each step. */
const TIMEOUT_MS = 10_000;
const RETRY_MS = 100;
const CHUNK_BYTES = 512 * 1_024;
/**
 * A restore continues at the current time multiplied by this, which is far above any rate of writes.
 * Fencing tokens thus stay above those issued after the backup, or after an earlier restore.
 */
const ZXIDS_PER_MS = 1_024;

export async function backUp(
  log: ReplicatedLog<KeeperMachine>,
  path: string,
  env: Environment,
): Promise<void> {
  validate.argument("path", path, is.nonEmptyString);
  const { value: chunks } = await log.read(
    (machine) => (machine.state.restore.isFinished ? machine.snapshot() : undefined),
    { timeoutMs: TIMEOUT_MS },
  );
  if (!chunks) throw new KeeperError("unavailable", "a restore has not finished");
  await createFile(env.fileSystem, path, chunks, env.random);
}

export async function restore(
  log: ReplicatedLog<KeeperMachine>,
  path: string,
  env: Environment,
): Promise<void> {
  validate.argument("path", path, is.nonEmptyString);
  const { tree, zxid } = await readBackup(env.fileSystem, path);
  const id = randomId(env.random);
  const nodes: RestoreStep["nodes"][number][] = [];
  let step = 0;
  let bytes = 0;
  const send = async (finalZxid: number): Promise<void> => {
    const entry = encodeEntry({
      kind: "restore",
      id,
      step,
      nodes: nodes.splice(0),
      zxid: finalZxid,
    });
    if (!(await commit(log, entry, env.clock))) {
      const reason = step === 0 ? "the ensemble already has znodes" : "another restore has started";
      throw new KeeperError("not-empty", `cannot restore ${path}: ${reason}`);
    }
    step++;
    bytes = 0;
  };
  for (const [nodePath, node] of tree.nodes) {
    // The sessions are not restored, so neither are their ephemeral znodes.
    if (node.owner > 0) continue;
    nodes.push([nodePath, node]);
    if ((bytes += sizeOf(nodePath, node)) >= CHUNK_BYTES) await send(0);
  }
  await send(Math.max(zxid + 1, Math.floor(env.clock.wallTime()) * ZXIDS_PER_MS));
}

async function readBackup(fileSystem: FileSystem, path: string): Promise<KeeperState> {
  const file = await fileSystem.open(path, { readOnly: true });
  async function* chunks(): AsyncGenerator<Uint8Array> {
    const size = await file.size();
    for (let at = 0; at < size; at += CHUNK_BYTES) {
      const chunk = new Uint8Array(Math.min(CHUNK_BYTES, size - at));
      await file.read(chunk, at);
      yield chunk;
    }
  }
  try {
    return await readSnapshot(chunks());
  } catch (cause) {
    if (cause instanceof FileSystemError) throw cause;
    throw new KeeperError("corrupt", `cannot restore ${path}: ${messageOf(cause)}`, { cause });
  } finally {
    await file.close();
  }
}

/** Proposes a step until it is committed, and returns whether the state has accepted it. */
async function commit(log: ReplicatedLog, entry: Uint8Array, clock: Clock): Promise<boolean> {
  for (const deadlineMs = clock.now() + TIMEOUT_MS; ; await pause(clock, RETRY_MS)) {
    const outcome = await log.propose(entry, { forward: true });
    if (outcome.kind === "committed") return outcome.result[0] === 1;
    if (clock.now() < deadlineMs && outcome.reason !== "stopped") continue;
    const message = `the restore was interrupted (${outcome.reason}); run it again`;
    throw new KeeperError("unavailable", message);
  }
}
