import { type FileSystem, systemFileSystem } from "@quorate/runtime";
import { ReplicationError } from "../replication-error.ts";
import { withoutDirectoryAdvice } from "./directory-advice.ts";
import { namesIn } from "./names-in.ts";

/** Zab needs no detection here: it runs only with `startMember`, whose `member.json` names it. */
type AlgorithmName = "raft" | "paxos";

/** The open write-ahead log `log/` of a node's data directory. */
interface OpenLog {
  readonly firstIndex: number;
  read(from: number): AsyncIterable<{ readonly record: Uint8Array }>;
}

/** Paxos keeps its state among the entries, as JSON after this byte. */
const STATE_BYTE = 16;

/**
 * Returns the error to report for a log that could not be loaded. The log of another algorithm
 * looks corrupt, but it is intact, and must be neither emptied nor repaired.
 */
export async function diagnoseLog(
  error: unknown,
  expected: AlgorithmName,
  log: OpenLog | undefined,
  directory: string,
  fileSystem: FileSystem = systemFileSystem,
): Promise<unknown> {
  if (!log || !(error instanceof ReplicationError) || error.code !== "damaged") return error;
  return (await algorithmMismatch(expected, log, directory, fileSystem)) ?? error;
}

/** Returns the error to report if another algorithm has created the directory. */
export async function algorithmMismatch(
  expected: AlgorithmName,
  log: OpenLog,
  directory: string,
  fileSystem: FileSystem,
): Promise<ReplicationError | undefined> {
  const found = await algorithmOf(log, directory, fileSystem).catch(() => undefined);
  if (found === undefined || found === expected) return undefined;
  const message = `${directory} was created with ${found} and cannot be used by ${expected}. Its data is unchanged. Start the node with ${found}`;
  return withoutDirectoryAdvice(new ReplicationError("wrong-directory", message));
}

async function algorithmOf(
  log: OpenLog,
  directory: string,
  fileSystem: FileSystem,
): Promise<AlgorithmName | undefined> {
  for await (const { record } of log.read(log.firstIndex)) {
    if (record[0] !== STATE_BYTE) continue;
    const state = JSON.parse(new TextDecoder().decode(record.subarray(1))) as object;
    if ("promised" in state) return "paxos";
  }
  const names = await namesIn(`${directory}/hard-state`, fileSystem);
  return names.some((name) => name.endsWith(".wal")) ? "raft" : undefined;
}
