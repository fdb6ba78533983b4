import { randomUUID } from "node:crypto";
import { access, constants, readdir, readFile, rename, writeFile } from "node:fs/promises";
import { join, resolve } from "node:path";
import { systemFileSystem } from "@quorate/runtime";
import { makeDurableDirectory } from "@quorate/wal";
import { ClusterError } from "../cluster-error.ts";

/** What a cluster keeps on disk: `cluster.json`, and a folder for each node. */
export interface ClusterFolder<S extends object = object> {
  readonly path: string;
  /** Drawn when the folder was made: nodes of different folders do not talk to each other. */
  readonly clusterId: string;
  /** The members; while they change, still those from before. */
  readonly nodeIds: readonly string[];
  /** The nodes that the cluster began with: its logs begin with their votes. */
  readonly founders: readonly string[];
  /** Nodes that were taken out. Their names are never given again, so that nobody votes twice. */
  readonly formerIds: readonly string[];
  /** A change of members that was begun, and has not ended. */
  readonly change: MemberChange | undefined;
  /** Whether its nodes have all run once: one whose folder is empty has then lost its data. */
  readonly hasStarted: boolean;
  /** The application's own, as JSON, from when the cluster was founded. */
  readonly settings: S;
}

/** Who joins, who leaves: a node is added, removed, or replaced by another. */
export interface MemberChange {
  readonly joins?: string;
  readonly leaves?: string;
}

/** `cluster.json`, as it is written; the settings are fields of it, too. */
interface Manifest {
  readonly version: number;
  readonly clusterId: string;
  readonly nodeIds: readonly string[];
  /** Absent, with the next two, while the members are those that the cluster began with. */
  readonly founders?: readonly string[];
  readonly formerIds?: readonly string[];
  readonly change?: MemberChange;
  readonly hasStarted?: boolean;
}

const MANIFEST = "cluster.json";
const DRAFT = `${MANIFEST}.new`;
const VERSION = 2;
/** Of a cluster whose members have changed: programs that cannot know of it must not start it. */
const VERSION_WITH_CHANGES = 3;

/** @throws {ClusterError} `wrong-folder` when nothing can be written there. */
export async function makeFolder(path: string): Promise<string> {
  try {
    await makeDurableDirectory(systemFileSystem, path);
    await access(path, constants.W_OK);
  } catch (cause) {
    const message = `${path} cannot be the data folder: ${(cause as Error).message}`;
    throw new ClusterError("wrong-folder", message, { cause });
  }
  return resolve(path);
}

/**
 * Reads what cluster the folder holds, or founds one in it. The caller has locked the folder.
 *
 * @param founded of a new cluster: how many nodes, and the application's settings, if any
 * @throws {ClusterError} `wrong-folder`.
 */
export async function openClusterFolder<S extends object>(
  path: string,
  founded: { readonly nodes: number; readonly settings?: S },
): Promise<ClusterFolder<S>> {
  const text = await readFile(join(path, MANIFEST), "utf8").catch(absentAsUndefined);
  if (text !== undefined) return read(path, text);
  const present = (await readdir(path)).filter((name) => name !== DRAFT);
  if (present.length > 0) {
    throw new ClusterError(
      "wrong-folder",
      `${path} has other files in it (${present[0]}) and no ${MANIFEST}: choose another folder`,
    );
  }
  const nodeIds = Array.from({ length: founded.nodes }, (_, at) => `n${at + 1}`);
  const members = { nodeIds, founders: nodeIds, formerIds: [], change: undefined };
  const { settings = {} as S } = founded;
  const folder = { path, clusterId: randomUUID(), ...members, hasStarted: false, settings };
  await keepFolder(folder);
  return folder;
}

/**
 * Refuses a folder that holds another cluster than is wanted, and says with which options to start it.
 *
 * @param has what cannot change, beside the nodes, by the names of the options
 * @param wanted by the same names, and `nodes`; what is undefined is as it is. A script that says with how many nodes
 *   the cluster began is right, too, whoever came later
 * @throws {ClusterError} `wrong-folder`.
 * @internal
 */
export function requireOptions(
  { path, nodeIds, founders }: ClusterFolder,
  has: Readonly<Record<string, string | number>>,
  wanted: Readonly<Record<string, string | number | undefined>>,
): void {
  const { length: nodes } = nodeIds;
  const isAsFounded = wanted["nodes"] === founders.length;
  const all = { nodes: isAsFounded ? founders.length : nodes, ...has };
  for (const [option, value] of Object.entries(all)) {
    const other = wanted[option] ?? value;
    if (other === value) continue;
    const message =
      option === "nodes" && nodes !== founders.length
        ? `${path} holds a cluster of ${nodes} nodes, not ${other}: ` +
          `start it without --nodes, and change it with quorate nodes`
        : `${path} holds a cluster with --${option} ${value}, not ${other}: ` +
          `start it with --${option} ${value}, or choose another folder with --data`;
    throw new ClusterError("wrong-folder", message);
  }
}

/**
 * In one step: a kill at any moment leaves the whole file, the one before, or none that counts.
 *
 * @internal
 */
export async function keepFolder(folder: ClusterFolder): Promise<void> {
  const { path, clusterId, nodeIds, founders, formerIds, change, hasStarted, settings } = folder;
  const isAsFounded = nodeIds.join() === founders.join() && formerIds.length === 0 && !change;
  const manifest: Manifest = {
    version: isAsFounded ? VERSION : VERSION_WITH_CHANGES,
    clusterId,
    nodeIds,
    ...(!isAsFounded && { founders, formerIds, ...(change && { change }) }),
    hasStarted,
    ...settings,
  };
  const draft = join(path, DRAFT);
  await writeFile(draft, `${JSON.stringify(manifest, undefined, 2)}\n`, { flush: true });
  await rename(draft, join(path, MANIFEST));
}

function read<S extends object>(path: string, text: string): ClusterFolder<S> {
  const file = join(path, MANIFEST);
  const { version, clusterId, nodeIds, ...rest } = parsed(file, text);
  const { founders = nodeIds, formerIds = [], change, hasStarted = false, ...settings } = rest;
  if (version === 1) throw notOurs(file, "it is of an earlier version, which had no shards");
  if ((version !== VERSION && version !== VERSION_WITH_CHANGES) || !Array.isArray(nodeIds)) {
    throw new ClusterError("wrong-folder", `${file} was not created by quorate`);
  }
  const members = { nodeIds, founders, formerIds, change };
  return { path, clusterId, ...members, hasStarted, settings: settings as S };
}

function parsed(file: string, text: string): Manifest {
  try {
    return { ...(JSON.parse(text) as Manifest) };
  } catch (cause) {
    throw notOurs(file, (cause as Error).message, { cause });
  }
}

function notOurs(file: string, reason: string, options?: ErrorOptions): ClusterError {
  const message = `${file} was not created by this version: ${reason}; choose another folder`;
  return new ClusterError("wrong-folder", message, options);
}

function absentAsUndefined(error: NodeJS.ErrnoException): undefined {
  if (error.code !== "ENOENT") throw error;
}
