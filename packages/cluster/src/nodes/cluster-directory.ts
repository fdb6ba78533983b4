import { randomUUID } from "node:crypto";
import { access, constants, readFile } from "node:fs/promises";
import { join, resolve } from "node:path";
import { makeDurableDirectory, systemFileSystem } from "@quorate/runtime";
import { replaceFile } from "@quorate/runtime/internal";
import { is, messageOf } from "@quorate/runtime/options/internal";
import { ClusterError, validate } from "../cluster-error.ts";

/** The data directory of a local cluster: `cluster.json` and one subdirectory per node. */
export interface ClusterDirectory<S extends object = object> {
  readonly path: string;
  /** The `name` of the declaration that created the cluster, if it was recorded. */
  readonly application?: string | undefined;
  /** A random ID, so that nodes of different clusters reject each other's connections. */
  readonly clusterId: string;
  /** The current members. During a membership change, the members from before it. */
  readonly nodeIds: readonly string[];
  /** The initial voters of every log. */
  readonly founders: readonly string[];
  /** Removed nodes. Their names are never reused, so that no name can vote twice. */
  readonly formerIds: readonly string[];
  /** The membership change in progress, if any. */
  readonly change: MemberChange | undefined;
  /** True once all nodes have run. From then on, an empty node directory means data loss. */
  readonly hasStarted: boolean;
  /** The application's settings, as JSON. They are fixed when the cluster is created. */
  readonly settings: S;
  /** The stores that were added after the cluster was created. @internal */
  readonly addedStores?: AddedStores | undefined;
}

/** The stores that a cluster has gained, by name. None is ever removed. */
export type AddedStores = Readonly<Record<string, AddedStore>>;

export interface AddedStore {
  /** The initial voters of its log: the members at the time when it was added. */
  readonly voters: readonly string[];
  /** True if the node has never run this store, so that having no data does not mean data loss. */
  readonly isNew?: boolean;
}

/** A membership change: a node joins, a node leaves, one replaces another, or one is repaired. */
export interface MemberChange {
  readonly joins?: string;
  readonly leaves?: string;
  /** The member that is removed from the logs and added again. The other fields are then absent. */
  readonly repairs?: string;
}

/** The stored format of `cluster.json`. The application's settings are additional fields. */
interface Manifest {
  readonly version: number;
  /** The prefix keeps it apart from a setting named `application`. */
  readonly $application?: string | undefined;
  readonly $addedStores?: AddedStores | undefined;
  readonly clusterId: string;
  readonly nodeIds: readonly string[];
  /** This field and the next two are absent until the membership changes. */
  readonly founders?: readonly string[];
  readonly formerIds?: readonly string[];
  readonly change?: MemberChange;
  readonly hasStarted?: boolean;
}

export const MANIFEST = "cluster.json";
const DRAFT = `${MANIFEST}.new`;
/** Entries that do not make a directory occupied: file systems and tools create them. */
const IGNORED = [DRAFT, "lost+found", ".snapshot", ".zfs", ".DS_Store", ".gitignore", ".gitkeep"];
/** Settings are stored next to these fields, and must not overwrite them. */
const RESERVED = [
  "version",
  "clusterId",
  "nodeIds",
  "founders",
  "formerIds",
  "change",
  "hasStarted",
];
const VERSION = 2;
/** Written after a membership change, so that older releases refuse to start the cluster. */
const VERSION_WITH_CHANGES = 3;

/**
 * Creates a data directory if it is missing, and returns its absolute path.
 *
 * @throws {ClusterError} `wrong-folder` if the directory cannot be created or is not writable.
 */
export async function makeDataDirectory(path: string): Promise<string> {
  try {
    await makeDurableDirectory(systemFileSystem, path);
    await access(path, constants.W_OK);
  } catch (cause) {
    const message = `${path} cannot be the data directory: ${messageOf(cause)}`;
    throw new ClusterError("wrong-folder", message, { cause });
  }
  return resolve(path);
}

/**
 * Reads the cluster in a directory, or creates one if the directory is empty or missing. Lock the
 * directory first if another process might open it.
 *
 * @param initial the number of nodes and the application's settings and name, used only for a new cluster
 * @throws {ClusterError} `wrong-folder`, `invalid-option`.
 */
export async function openClusterDirectory<S extends object>(
  path: string,
  initial: { readonly nodes: number; readonly settings?: S; readonly application?: string },
): Promise<ClusterDirectory<S>> {
  validate.argument("path", path, is.nonEmptyString);
  const text = await readFile(join(path, MANIFEST), "utf8").catch(absentAsUndefined);
  if (text !== undefined) return read(path, text);
  await makeDataDirectory(path);
  const present = (await systemFileSystem.list(path)).filter((name) => !IGNORED.includes(name));
  if (present.length > 0) {
    throw new ClusterError(
      "wrong-folder",
      `${path} has other files in it (${present[0]}) and no ${MANIFEST}: choose another directory`,
    );
  }
  validate.argument("nodes", initial?.nodes, is.integer({ min: 1 }));
  const { settings = {} as S, application } = initial;
  const reserved = RESERVED.find((name) => Object.hasOwn(Object(settings), name));
  if (reserved !== undefined) {
    const message = `settings.${reserved} is reserved by ${MANIFEST}: choose another name`;
    throw new ClusterError("invalid-option", message);
  }
  const nodeIds = Array.from({ length: initial.nodes }, (_, at) => `n${at + 1}`);
  const members = { nodeIds, founders: nodeIds, formerIds: [], change: undefined };
  const directory = {
    path,
    application,
    clusterId: randomUUID(),
    ...members,
    hasStarted: false,
    settings,
  };
  await writeClusterManifest(directory);
  return directory;
}

/**
 * Rejects a directory whose cluster differs from the requested one, and names the right options.
 *
 * @param has the cluster's fixed settings, by option name
 * @param wanted the requested values by the same names, and `nodes`. Undefined matches anything.
 *   `nodes` may be the current or the initial count, so a start script survives membership changes.
 * @throws {ClusterError} `wrong-folder`.
 */
export function requireOptions(
  { path, nodeIds, founders }: ClusterDirectory,
  has: Readonly<Record<string, string | number>>,
  wanted: Readonly<Record<string, string | number | undefined>>,
): void {
  const { length: nodes } = nodeIds;
  const hasInitialMembers = wanted["nodes"] === founders.length;
  const all = { nodes: hasInitialMembers ? founders.length : nodes, ...has };
  for (const [option, value] of Object.entries(all)) {
    const other = wanted[option] ?? value;
    if (other === value) continue;
    const message =
      option === "nodes" && nodes !== founders.length
        ? `${path} holds a cluster of ${nodes} nodes, not ${other}: ` +
          `start it without --nodes, and change it with quorate nodes`
        : `${path} holds a cluster with --${option} ${value}, not ${other}: ` +
          `start it with --${option} ${value}, or choose another directory with --data`;
    throw new ClusterError("wrong-folder", message);
  }
}

/** Writes `cluster.json` atomically and durably. A crash leaves either the old or the new file. */
export async function writeClusterManifest(directory: ClusterDirectory): Promise<void> {
  const { path, clusterId, nodeIds, founders, formerIds, change, hasStarted, settings } = directory;
  const hasInitialMembers = nodeIds.join() === founders.join() && formerIds.length === 0 && !change;
  const manifest: Manifest = {
    version: hasInitialMembers ? VERSION : VERSION_WITH_CHANGES,
    $application: directory.application,
    $addedStores: directory.addedStores,
    clusterId,
    nodeIds,
    ...(!hasInitialMembers && { founders, formerIds, ...(change && { change }) }),
    hasStarted,
    ...settings,
  };
  const text = `${JSON.stringify(manifest, undefined, 2)}\n`;
  await replaceFile(systemFileSystem, join(path, MANIFEST), text);
}

function read<S extends object>(path: string, text: string): ClusterDirectory<S> {
  const file = join(path, MANIFEST);
  const { $application, $addedStores, ...manifest } = parseManifest(file, text);
  const { version, clusterId, nodeIds, ...rest } = manifest;
  const { founders = nodeIds, formerIds = [], change, hasStarted = false, ...settings } = rest;
  if (version === 1) throw unsupportedManifest(file, "its format predates shards");
  if ((version !== VERSION && version !== VERSION_WITH_CHANGES) || !Array.isArray(nodeIds)) {
    throw new ClusterError("wrong-folder", `${file} was not created by quorate`);
  }
  const members = { nodeIds, founders, formerIds, change };
  return {
    path,
    application: $application,
    ...($addedStores && { addedStores: $addedStores }),
    clusterId,
    ...members,
    hasStarted,
    settings: settings as S,
  };
}

function parseManifest(file: string, text: string): Manifest {
  try {
    return { ...(JSON.parse(text) as Manifest) };
  } catch (cause) {
    throw unsupportedManifest(file, (cause as Error).message, { cause });
  }
}

function unsupportedManifest(file: string, reason: string, options?: ErrorOptions): ClusterError {
  const message = `${file} was not created by this version: ${reason}; choose another directory`;
  return new ClusterError("wrong-folder", message, options);
}

function absentAsUndefined(error: NodeJS.ErrnoException): undefined {
  if (error.code !== "ENOENT" && error.code !== "ENOTDIR") throw error;
}
