// A backup is a snapshot in a file. A restore sends its znodes through the log.
import type { ReplicatedLog } from "@quorate/replication";
import { type Clock, type FileSystem, FileSystemError, pause, type Random } from "@quorate/runtime";
import { createFile, emitWarning, ifExists, openFile, readChunks } from "@quorate/runtime/internal";
import { is, messageOf } from "@quorate/runtime/options/internal";
import { createHash } from "node:crypto";
import { join } from "node:path";
import { encodeEntry, type RestoreStep } from "./core/entries.ts";
import type { KeeperMachine } from "./core/keeper-machine.ts";
import { readSnapshot } from "./core/snapshot.ts";
import { BUILT_IN, sizeOf, type Znode } from "./core/tree.ts";
import { KeeperError, validate } from "./keeper-error.ts";
import { randomId } from "./server/write-queue.ts";
import { readZooKeeperData } from "./zookeeper/data-directory.ts";

interface Environment {
  readonly clock: Clock;
  readonly random: Random;
  readonly fileSystem: FileSystem;
  readonly maxCommandBytes: number;
}

/** The contents of a backup, or of ZooKeeper's files. */
interface Source {
  readonly nodes: ReadonlyMap<string, Znode>;
  readonly zxid: number;
  /** One warning for each kind of data that the restore changes or omits. */
  readonly warnings: readonly string[];
}

/** A verified source, divided into log entries. Sending a step releases its znodes. */
interface Plan extends Omit<Source, "nodes"> {
  readonly path: string;
  readonly steps: RestoreStep["nodes"][];
  /** A hash of the steps. Never 0, which as a restore's ID means that there has been no restore. */
  readonly fingerprint: number;
}

/** Time to wait for a leader, for each step. */
const TIMEOUT_MS = 10_000;
const RETRY_MS = 100;
const CHUNK_BYTES = 512 * 1_024;
const FINGERPRINT_BYTES = 6;
/**
 * After a restore, zxids continue from the wall time multiplied by this, which is far above any
 * rate of writes. Fencing tokens thus stay above those issued after the backup, or after an earlier
 * restore.
 */
const ZXIDS_PER_MS = 1_024;

/** @param isRestored False while the node waits for its option `restore`. */
export async function takeBackup(
  log: ReplicatedLog<KeeperMachine>,
  isRestored: boolean,
): Promise<AsyncIterable<Uint8Array>> {
  const { value: chunks } = await log.read(
    (machine) => (isRestored && machine.state.restore.isFinished ? machine.snapshot() : undefined),
    { timeoutMs: TIMEOUT_MS },
  );
  if (!chunks) throw new KeeperError("unavailable", "a restore has not finished");
  return chunks;
}

export async function backUp(
  take: () => Promise<AsyncIterable<Uint8Array>>,
  path: string,
  env: Pick<Environment, "fileSystem" | "random">,
): Promise<void> {
  validate.argument("path", path, is.nonEmptyString);
  await createFile(env.fileSystem, path, await take(), env.random);
}

/**
 * Writes a backup that is named after `time`, and returns its path. Until it is complete, it has a
 * name that is always the same for this node, so that the next backup removes what a crash has left.
 */
export async function backUpToDirectory(
  keeper: { readonly address: string; backup(path: string): Promise<void> },
  directory: string,
  fileSystem: FileSystem,
  time: Date,
): Promise<string> {
  const unfinished = join(directory, `keeper-${encodeURIComponent(keeper.address)}.unfinished`);
  const path = join(directory, `keeper-${time.toISOString().replaceAll(":", "-")}.backup`);
  await ifExists(fileSystem.remove(unfinished));
  await keeper.backup(unfinished);
  await fileSystem.rename(unfinished, path);
  await fileSystem.syncDirectory(directory);
  return path;
}

export async function restore(
  log: ReplicatedLog<KeeperMachine>,
  path: string,
  env: Environment,
): Promise<void> {
  validate.argument("path", path, is.nonEmptyString);
  const plan = await readPlan(path, env);
  await send(log, plan, randomId(env.random), env.clock, TIMEOUT_MS);
}

/**
 * Waits for a quorum, and restores `path`. Returns false instead if the ensemble has already
 * finished a restore. The fingerprint is the restore's ID, so nodes with the same source work on
 * one restore together, and continue it after a crash.
 */
export async function restoreOnce(
  log: ReplicatedLog<KeeperMachine>,
  path: string,
  env: Environment,
): Promise<boolean> {
  const contents = (): Promise<Contents> => readContents(log, env.clock);
  const found = await contents();
  if (found === "restored") return false;
  if (found === "other") {
    const remedy = "remove the restore option to serve them, or start with empty directories";
    const message = `cannot restore ${path}: the ensemble already has znodes; ${remedy}`;
    throw new KeeperError("not-empty", message);
  }
  const plan = await readPlan(path, env);
  await send(log, plan, plan.fingerprint, env.clock, Infinity);
  // A proposal can resolve before this node has applied it.
  await contents();
  return true;
}

/** `other`: znodes that no restore created. `none`: an empty tree, or an unfinished restore. */
type Contents = "restored" | "other" | "none";

async function readContents(log: ReplicatedLog<KeeperMachine>, clock: Clock): Promise<Contents> {
  const classify = ({ state }: KeeperMachine): Contents => {
    if (!state.restore.isFinished) return "none";
    if (state.restore.id !== 0) return "restored";
    return state.tree.nodes.size > BUILT_IN.length ? "other" : "none";
  };
  for (; ; await pause(clock, RETRY_MS)) {
    // A finished restore is never undone, so this needs no quorum.
    if (classify(log.machine) === "restored") return "restored";
    try {
      return (await log.read(classify, { timeoutMs: TIMEOUT_MS })).value;
    } catch (error) {
      if (log.status().role === "stopped") throw error;
    }
  }
}

async function readPlan(path: string, { fileSystem, maxCommandBytes }: Environment): Promise<Plan> {
  const { nodes, zxid, warnings } = await readSource(fileSystem, path);
  const steps: RestoreStep["nodes"][number][][] = [[]];
  let bytes = 0;
  for (const [nodePath, node] of nodes) {
    // The sessions are not restored, so neither are their ephemeral znodes.
    if (node.owner > 0) continue;
    const size = sizeOf(nodePath, node);
    if (bytes > 0 && bytes + size > CHUNK_BYTES) {
      steps.push([]);
      bytes = 0;
    }
    steps.at(-1)!.push([nodePath, node]);
    bytes += size;
  }
  const hash = createHash("sha256");
  for (const [step, each] of steps.entries()) {
    const entry = encodeEntry({ kind: "restore", id: 0, step, nodes: each, zxid: 0 });
    if (entry.length > maxCommandBytes) {
      const reason = `${each[0]![0]} needs a log.maxCommandBytes of at least ${entry.length}`;
      throw new KeeperError("too-many", `cannot restore ${path}: ${reason}`);
    }
    hash.update(entry);
  }
  const fingerprint = 1 + hash.digest().readUIntBE(0, FINGERPRINT_BYTES);
  return { path, steps, zxid, warnings, fingerprint };
}

async function readSource(fileSystem: FileSystem, path: string): Promise<Source> {
  try {
    return (await readZooKeeperData(fileSystem, path)) ?? (await readBackup(fileSystem, path));
  } catch (cause) {
    if (cause instanceof FileSystemError) throw cause;
    throw new KeeperError("corrupt", `cannot restore ${path}: ${messageOf(cause)}`, { cause });
  }
}

async function readBackup(fileSystem: FileSystem, path: string): Promise<Source> {
  await using file = await openFile(fileSystem, path, { readOnly: true });
  const { tree, zxid } = await readSnapshot(readChunks(file));
  return { nodes: tree.nodes, zxid, warnings: [] };
}

async function send(
  log: ReplicatedLog<KeeperMachine>,
  { path, steps, zxid: lastZxid, warnings }: Plan,
  id: number,
  clock: Clock,
  timeoutMs: number,
): Promise<void> {
  for (const warning of warnings)
    emitWarning("QUORATE_KEEPER_RESTORE", `${path}: ${warning}`, { path });
  for (const [step, nodes] of steps.entries()) {
    steps[step] = [];
    const applied = log.machine.state.restore;
    if (applied.id === id && applied.step > step) continue;
    const nextZxid = Math.max(lastZxid + 1, Math.floor(clock.wallTime()) * ZXIDS_PER_MS);
    // A zxid above 0 marks the last step.
    const zxid = step === steps.length - 1 ? nextZxid : 0;
    const entry = encodeEntry({ kind: "restore", id, step, nodes, zxid });
    if (await commit(log, entry, clock, timeoutMs)) continue;
    const reason = step === 0 ? "the ensemble already has znodes" : "another restore has started";
    throw new KeeperError("not-empty", `cannot restore ${path}: ${reason}`);
  }
}

/** Proposes a step until it is committed, and returns whether the state has accepted it. */
async function commit(
  log: ReplicatedLog,
  entry: Uint8Array,
  clock: Clock,
  timeoutMs: number,
): Promise<boolean> {
  for (const deadlineMs = clock.now() + timeoutMs; ; await pause(clock, RETRY_MS)) {
    const outcome = await log.propose(entry, { forward: true });
    if (outcome.kind === "committed") return outcome.result[0] === 1;
    if (clock.now() < deadlineMs && outcome.reason !== "stopped") continue;
    const message = `the restore was interrupted (${outcome.reason}); run it again`;
    throw new KeeperError("unavailable", message);
  }
}
