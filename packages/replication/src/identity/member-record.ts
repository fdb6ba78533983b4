import type { FileSystem } from "@quorate/runtime";
import { openFile, rejectEncrypted, replaceFile } from "@quorate/runtime/internal";
import { recoverableDirectory, ReplicationError } from "../replication-error.ts";
import { isAddress, isAddressList, LOCAL_ADDRESS } from "./member-address.ts";
import { parseObject } from "../parse-object.ts";

/**
 * The contents of `member.json`: what a restart needs in addition to the log. The file is written
 * before the log is created. The current members are not in it, because the log has them.
 */
export interface MemberRecord {
  readonly address: string;
  readonly algorithm: string;
  /** The voters that created the cluster, sorted. */
  readonly initialVoters: readonly string[];
  /**
   * Set if the node joined an existing cluster: the other voters at that time, and its own role.
   */
  readonly joined?: { readonly voters: readonly string[]; readonly voting: boolean };
  /** `duplicate`: the node created a cluster at an address that its former cluster still lists. */
  readonly state: "joining" | "member" | FinalState;
}

/** The states from which a directory cannot be started again. */
export type FinalState = "removed" | "duplicate";

const FILE = "member.json";
const FORMAT_VERSION = 1;
const MAX_FILE_BYTES = 128 * 1024;
const STATES: readonly unknown[] = ["joining", "member", "removed", "duplicate"];
/** Subdirectories that the consensus algorithms create. */
const LOG_DIRECTORIES = ["log", "hard-state", "snapshots"];
const RECOVERIES: ReadonlyMap<string | undefined, string> = new Map([
  ["raft", "recoverRaft"],
  ["paxos", "recoverPaxosLog"],
  ["zab", "recoverZab"],
]);

/**
 * Returns undefined if the directory has no node's data.
 *
 * @throws {ReplicationError} `damaged`; `wrong-directory` if there is a log without a record.
 */
export async function readRecord(
  fileSystem: FileSystem,
  directory: string,
): Promise<MemberRecord | undefined> {
  const names = await fileSystem.list(directory);
  if (!names.includes(FILE)) {
    if (!LOG_DIRECTORIES.some((name) => names.includes(name))) return undefined;
    throw new ReplicationError(
      "wrong-directory",
      `${directory} has a log but no ${FILE}. If createRaftNode or createPaxosLog wrote it, ` +
        `open it with that function. Otherwise put ${FILE} back, or use an empty directory`,
    );
  }
  const path = `${directory}/${FILE}`;
  await using file = await openFile(fileSystem, path);
  const bytes = new Uint8Array(Math.min(await file.size(), MAX_FILE_BYTES));
  await file.read(bytes, 0);
  return decodeRecord(path, bytes);
}

/**
 * Keeps a recovery from reporting the data of another algorithm as corrupt.
 *
 * @throws {ReplicationError} `wrong-directory`.
 */
export async function requireAlgorithm(
  fileSystem: FileSystem,
  directory: string,
  algorithm: string,
): Promise<void> {
  // The low-level API has no record, and a corrupt one does not prevent reading the log.
  const found = (await readRecord(fileSystem, directory).catch(() => undefined))?.algorithm;
  const recovery = RECOVERIES.get(found);
  if (found === algorithm || !recovery) return;
  const message = `${directory} was created with ${found}, not ${algorithm}. Use ${recovery}`;
  throw new ReplicationError("wrong-directory", message);
}

/**
 * Records that a recovered node is a member, because its former cluster no longer decides that.
 * Does nothing in a directory of the low-level API, which has no record.
 */
export async function reinstateMember(fileSystem: FileSystem, directory: string): Promise<void> {
  if (!(await fileSystem.list(directory)).includes(FILE)) return;
  const record = await readRecord(fileSystem, directory);
  if (record?.state !== "removed" && record?.state !== "joining") return;
  await writeRecord(fileSystem, directory, { ...record, state: "member" });
}

/** Whether the directory has any segment of a log or a hard state, a log's ID, or a snapshot. */
export async function hasLogFiles(fileSystem: FileSystem, directory: string): Promise<boolean> {
  for (const part of await fileSystem.list(directory)) {
    if (!LOG_DIRECTORIES.includes(part)) continue;
    const names = await fileSystem.list(`${directory}/${part}`);
    if (names.some((name) => /\.wal$|^snapshot-|^log-/.test(name))) return true;
  }
  return false;
}

function decodeRecord(path: string, bytes: Uint8Array): MemberRecord {
  rejectEncrypted(path, bytes);
  const { version, ...record } = parseObject(bytes) ?? {};
  if (typeof version === "number" && version > FORMAT_VERSION) {
    const message = `${path} has format ${version}, which needs a newer version of Quorate`;
    throw new ReplicationError("wrong-directory", message);
  }
  if (version === FORMAT_VERSION && isRecord(record)) return record;
  throw new ReplicationError("damaged", `${path} is corrupt`);
}

function isRecord(value: Partial<Record<keyof MemberRecord, unknown>>): value is MemberRecord {
  const joined = value.joined as Record<string, unknown> | null | undefined;
  const hasValidJoin =
    joined === undefined
      ? value.state !== "joining"
      : isAddressList(joined?.["voters"]) && typeof joined["voting"] === "boolean";
  return (
    hasValidJoin &&
    isAddress(value.address) &&
    typeof value.algorithm === "string" &&
    isAddressList(value.initialVoters) &&
    STATES.includes(value.state)
  );
}

/** Replaces the record atomically. It is durable when the promise resolves. */
export async function writeRecord(
  fileSystem: FileSystem,
  directory: string,
  record: MemberRecord,
): Promise<void> {
  const path = `${directory}/${FILE}`;
  const json = JSON.stringify({ version: FORMAT_VERSION, ...record }, undefined, 2);
  await replaceFile(fileSystem, path, `${json}\n`, { temporaryPath: `${path}.tmp` });
}

/** @throws {ReplicationError} `wrong-directory` or `data-lost` unless this node may start from the record. */
export function requireUsable(
  record: MemberRecord,
  node: { readonly directory: string; readonly address: string; readonly algorithm: string },
): void {
  const { directory, address, algorithm } = node;
  const reject = (message: string): never => {
    throw new ReplicationError("wrong-directory", message);
  };
  if (record.state === "removed") throw removalError(record.address, directory);
  if (record.state === "duplicate") {
    throw new ReplicationError("data-lost", describeDuplicate(record.address, directory));
  }
  if (record.algorithm !== algorithm) {
    reject(
      `${directory} was created with ${record.algorithm} and cannot be used by ${algorithm}. Start the node with ${record.algorithm}`,
    );
  }
  if (record.address === address) return;
  if (record.address === LOCAL_ADDRESS) {
    reject(
      `${directory} belongs to a node that was created without listen, and a node's address ` +
        "cannot change. Start it without listen, or create a new node in an empty directory",
    );
  }
  reject(
    `${directory} belongs to the node ${record.address}, but this node ` +
      `${address === LOCAL_ADDRESS ? "has no listen option" : `is ${address}`}. ` +
      "Use the original address, or give this node its own directory",
  );
}

export function describeDataLoss(address: string, directory: string): string {
  return (
    `${address} cannot vote, because ${directory} no longer has the data that it voted with. ` +
    "Mount its original disk, or start the node with peers and an empty directory. If a majority " +
    "of the voters lost their data, run recoverRaft or recoverPaxosLog (or recoverZab) on a node that still has it"
  );
}

export function describeDuplicate(address: string, directory: string): string {
  return (
    `${address} created a second, empty cluster in ${directory}, although a running cluster lists ` +
    "it as a member. It has lost its data, or was started without its peers. Start it with join " +
    "and an empty directory. Keep the old one: it has the only copy of any writes to this node"
  );
}

export function removalError(address: string, directory: string): ReplicationError {
  return recoverableDirectory(
    `${address} is no longer a member of its cluster: it left or was removed. ` +
      `To add it again, move ${directory} aside and start it with peers or join`,
  );
}
