// Records the parts that a node has started empty as a joining node, in `joined.json`.
import { join } from "node:path";
import { type FileSystem, makeDurableDirectory } from "@quorate/runtime";
import { replaceFile } from "@quorate/runtime/internal";
import { NAMES, parseMessage } from "./json-message.ts";
import type { NodeDamage } from "./node-parts.ts";
import { quarantine } from "./put-aside.ts";
import { readText } from "./read-text.ts";

/** The stored format of `joined.json`. */
interface JoinedRecord {
  readonly parts: readonly string[];
}

const FILE = "joined.json";
/**
 * The initial voter of a node that created the cluster alone and now joins it again. With its own
 * name there, it would elect itself on an empty log. Raft stores the initial voters and compares them
 * at a restart, so this name is part of the stored format.
 */
const ABSENT_VOTER = "(nobody)";

/** Returns the parts in which the node votes only because the other nodes have added it. */
export async function readJoinedParts(
  fileSystem: FileSystem,
  directory: string,
): Promise<readonly string[]> {
  const path = join(directory, FILE);
  const text = await readText(fileSystem, path);
  return text === undefined ? [] : parseMessage<JoinedRecord>(path, text, { parts: NAMES }).parts;
}

/**
 * Makes the node join these parts at its next start. A missing subdirectory of one of them then
 * means data loss.
 */
export async function prepareToJoin(
  fileSystem: FileSystem,
  directory: string,
  parts: readonly Pick<NodeDamage, "part" | "folder">[],
): Promise<void> {
  await record(fileSystem, directory, parts);
  for (const { folder } of parts) await makeDurableDirectory(fileSystem, join(directory, folder));
}

/**
 * Quarantines the corrupt parts of a node that the logs have removed, and makes it join them.
 * After a crash at any point, the node either halts again or joins.
 *
 * @returns the quarantined directories
 */
export async function prepareToRejoin(
  fileSystem: FileSystem,
  directory: string,
  damages: readonly NodeDamage[],
): Promise<readonly string[]> {
  await record(fileSystem, directory, damages);
  const quarantined: string[] = [];
  for (const name of new Set(damages.map(({ folder }) => folder))) {
    quarantined.push(...(await quarantine(fileSystem, join(directory, name))));
    await makeDurableDirectory(fileSystem, join(directory, name));
  }
  return quarantined;
}

/**
 * Returns the Raft options of a joining node. It is not among its own initial voters, so it has no
 * vote until the log adds it, and it does not wait for initial voters, which may all be gone.
 */
export function joiningOptions(
  nodeId: string,
  initialVoters: readonly string[],
): { readonly voters: readonly string[]; readonly bootstrap: true } {
  const others = initialVoters.filter((voter) => voter !== nodeId);
  return { voters: others.length > 0 ? others : [ABSENT_VOTER], bootstrap: true };
}

async function record(
  fileSystem: FileSystem,
  directory: string,
  added: readonly Pick<NodeDamage, "part">[],
): Promise<void> {
  const before = await readJoinedParts(fileSystem, directory);
  const parts = [...new Set([...before, ...added.map(({ part }) => part)])];
  const text = `${JSON.stringify({ parts } satisfies JoinedRecord)}\n`;
  await makeDurableDirectory(fileSystem, directory);
  await replaceFile(fileSystem, join(directory, FILE), text);
}
