import {
  Archive,
  type ArchivedPart,
  type CreatedBackup,
  folderObjects,
  type ObjectStore,
  s3Objects,
  storesIn,
} from "@quorate/kv/archive";
import { ClusterError } from "../cluster-error.ts";
import type { FileFormat } from "../cluster-file.ts";
import { stopSignal } from "../stop-signal.ts";
import { askGateway, type GatewayOptions } from "./ask-gateway.ts";
import type { RestoredStore } from "./backup-commands.ts";
import { GatewayStore } from "./gateway-store.ts";
import { inBytes, Progress } from "./progress.ts";
import type { ShownStatus } from "./status-tables.ts";
import { grouped, printable, show, tableOf } from "./terminal.ts";

/** Of backups that are encrypted. */
export interface KeyOptions {
  /** A folder with keys; without it they are not encrypted. */
  readonly keys?: string | undefined;
}

export interface CreateOptions extends GatewayOptions, KeyOptions {
  readonly full?: true;
  readonly differential?: true;
  readonly follow?: true;
}

/** Why everything was backed up though that was not asked for. */
const EVERYTHING_SINCE = {
  first: "",
  forgotten: ": the store has forgotten what came after the last backup",
  "another-store": ": the last backup is of another store, or of what it was before a restore",
};

/** Backs up each shard. @throws {KvError} {ClusterError}. */
export async function create(
  format: FileFormat<string>,
  place: string,
  { full, differential, follow, keys, ...gateway }: CreateOptions,
): Promise<void> {
  if ([full, differential, follow].filter(Boolean).length > 1) {
    throw new ClusterError("invalid-option", "only one of --full, --differential and --follow");
  }
  const stores = await storesOf(gateway, format);
  const archives = await archivesIn(await objectsIn(place, keys), [...stores.keys()]);
  if (follow) return followAll(archives, stores);
  const kind = full ? "full" : differential ? "differential" : "incremental";
  const progress = await Progress.on(process.stderr);
  for (const [shard, archive] of archives) {
    const created = await archive.create(stores.get(shard)!, {
      kind,
      onProgress: progress.of(shard),
    });
    progress.end();
    print(`${shard}: ${inWords(created)}`);
  }
}

function inWords({ part, fullSince }: CreatedBackup): string {
  if (!part) return "nothing new";
  const { fromRevision, revision, bytes } = part;
  const since = fromRevision === 0 ? "everything" : `from revision ${grouped(fromRevision)}`;
  const why = fullSince ? EVERYTHING_SINCE[fullSince] : "";
  return `${since} to revision ${grouped(revision)}, ${inBytes(bytes)}${why}`;
}

/** Until Ctrl-C; what cannot be done now is told, and tried again. */
async function followAll(
  archives: ReadonlyMap<string, Archive>,
  stores: ReadonlyMap<string, GatewayStore>,
): Promise<void> {
  const stop = stopSignal();
  const ending = new AbortController();
  void stop.received.then(() => ending.abort());
  print("Backing up what is written, until Ctrl-C.");
  const troubles = new Map<string, string>();
  await Promise.all(
    [...archives].map(([shard, archive]) =>
      archive.follow(stores.get(shard)!, {
        signal: ending.signal,
        onPart: (created) => {
          if (troubles.delete(shard)) print(`${shard}: it goes on`);
          if (created.fullSince) print(`${shard}: ${inWords(created)}`);
        },
        onFailure: (error) => {
          const { message } = error as Error;
          if (troubles.get(shard) !== message) print(`${shard}: ${message}`);
          troubles.set(shard, message);
        },
      }),
    ),
  );
  stop.ignore();
}

export async function list(place: string, json: boolean | undefined): Promise<void> {
  const parts = await partsIn(place);
  show(json, { parts }, (shown) =>
    tableOf(
      ["shard", "made (UTC)", "revisions", "size"],
      shown.parts.map(({ store = "", madeAtMs, fromRevision, revision, bytes }) => [
        store,
        new Date(madeAtMs).toISOString().slice(0, 19).replace("T", " "),
        `${fromRevision === 0 ? "all" : grouped(fromRevision)} to ${grouped(revision)}`,
        inBytes(bytes),
      ]),
    ),
  );
}

export async function verify(place: string, { keys }: KeyOptions): Promise<void> {
  const progress = await Progress.on(process.stderr);
  let faulty = 0;
  for (const [shard, archive] of await archivesIn(await objectsIn(place, keys))) {
    const faults = await archive.verify({ onProgress: progress.of(shard) });
    progress.end();
    faulty += faults.length;
    for (const { part, error } of faults) print(`${part.name}: ${error.message}`);
  }
  if (faulty > 0)
    throw new ClusterError("bad-input", `${faulty} faults in the backups of ${place}`);
  print("All backups can be restored.");
}

export async function restore(
  stores: ReadonlyMap<string, RestoredStore>,
  place: string,
  { timeMs, keys }: KeyOptions & { readonly timeMs?: number | undefined },
): Promise<void> {
  const archives = await archivesIn(await objectsIn(place, keys));
  const names = (all: ReadonlyMap<string, unknown>): string =>
    [...all.keys()].toSorted((a, b) => (a < b ? -1 : 1)).join(", ");
  if (names(archives) !== names(stores)) {
    const has = names(archives) || "nothing";
    const message = `${place} has backups of ${has}, the cluster has ${names(stores)}`;
    throw new ClusterError("bad-input", message);
  }
  const progress = await Progress.on(process.stderr);
  for (const [name, store] of stores) {
    await archives.get(name)!.restore(store, { timeMs, onProgress: progress.of(name) });
    progress.end();
    print(`${name}: restored`);
  }
}

export interface PruneOptions {
  readonly days: number;
  readonly daily: number;
  readonly dryRun?: boolean;
}

export async function prune(
  place: string,
  { dryRun = false, ...keep }: PruneOptions,
): Promise<void> {
  for (const [shard, archive] of await archivesIn(plainObjectsIn(place))) {
    const removed = await archive.prune({ ...keep, dryRun });
    const bytes = removed.reduce((sum, part) => sum + part.bytes, 0);
    const done = dryRun ? "would be removed" : "removed";
    print(`${shard}: ${removed.length} backups ${done}, ${inBytes(bytes)}`);
  }
}

/** The shards of a cluster that runs. */
export async function storesOf(
  gateway: GatewayOptions,
  format: FileFormat<string>,
): Promise<ReadonlyMap<string, GatewayStore>> {
  const { shards } = await askGateway<ShownStatus>(gateway, format, "/status", "shards");
  return new Map(shards.map(({ name }) => [name, new GatewayStore(gateway, format, name)]));
}

/** Of these shards, or of those that have backups there. */
async function archivesIn(
  objects: ObjectStore,
  shards?: readonly string[],
): Promise<ReadonlyMap<string, Archive>> {
  const stores = shards ?? (await storesIn(objects));
  return new Map(stores.map((store) => [store, new Archive({ objects, store })]));
}

async function partsIn(place: string): Promise<readonly ArchivedPart[]> {
  const archives = [...(await archivesIn(plainObjectsIn(place))).values()];
  return (await Promise.all(archives.map((archive) => archive.parts()))).flat();
}

/** Whoever has keys can still read what was backed up without them. */
async function objectsIn(place: string, keys: string | undefined): Promise<ObjectStore> {
  const plain = plainObjectsIn(place);
  const { encryptedObjects, KeyFolder } = await import("@quorate/encryption");
  if (keys !== undefined) {
    return encryptedObjects(plain, { keys: await KeyFolder.open(keys), allowPlain: true });
  }
  const none = (): Promise<never> =>
    Promise.reject(new Error("name the folder of its key, --keys"));
  const objects = encryptedObjects(plain, { keys: { wrap: none, unwrap: none }, allowPlain: true });
  return { ...objects, put: (name, chunks) => plain.put(name, chunks) };
}

function plainObjectsIn(place: string): ObjectStore {
  if (!place.startsWith("s3://")) return folderObjects(place);
  const [bucket = "", ...prefix] = place.slice("s3://".length).split("/");
  const told = (name: string): string => {
    const value = process.env[name];
    if (value) return value;
    throw new ClusterError("invalid-option", `${name} is not set: ${place} takes it`);
  };
  const region = process.env["AWS_REGION"] ?? "us-east-1";
  const sessionToken = process.env["AWS_SESSION_TOKEN"];
  return s3Objects({
    ...{
      bucket,
      region,
      prefix: prefix.length > 0 ? `${prefix.join("/").replace(/\/$/, "")}/` : "",
    },
    endpoint: process.env["AWS_ENDPOINT_URL"] ?? `https://s3.${region}.amazonaws.com`,
    credentials: {
      accessKeyId: told("AWS_ACCESS_KEY_ID"),
      secretAccessKey: told("AWS_SECRET_ACCESS_KEY"),
      ...(sessionToken && { sessionToken }),
    },
  });
}

function print(text: string): void {
  process.stdout.write(`${printable(text)}\n`);
}
