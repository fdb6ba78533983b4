import { describeValue } from "@quorate/runtime/options/internal";
import { hasCode } from "../dfs-error.ts";
import type { DistributedFileSystem } from "../file-system.ts";
import type { FileStatus } from "../open-file.ts";
import { type Call, EMPTY, json, type Operations, REDIRECT, type Result } from "./call.ts";
import { BYTES_PER_CRC, fileChecksum } from "./file-checksum.ts";
import { END_OF_FILE, IO_ERROR, RemoteException } from "./remote-exception.ts";

/** Entries per page of a listing. Same as HDFS's default `dfs.ls.limit`. */
const PAGE_ENTRIES = 1_000;
const NO_QUOTAS = { quota: -1, spaceQuota: -1, typeQuota: {} };
const STICKY_BIT = 0o1000;

/** The operations of the GET method. */
export const READS: Operations = {
  OPEN: open,
  GETFILECHECKSUM: async (call) => {
    const file = await call.fs.open(call.path);
    return call.needsReadRedirect ? REDIRECT : json({ FileChecksum: await fileChecksum(file) });
  },
  GETFILEBLOCKLOCATIONS: blockLocations,

  GETFILESTATUS: async (call) =>
    json({ FileStatus: await formatStatus(call, await call.status(), "") }),
  LISTSTATUS: (call) => ({
    kind: "stream",
    contentType: "application/json",
    chunks: listAll(call),
  }),
  LISTSTATUS_BATCH: async (call) => {
    const { statuses, after } = await listPage(call, call.string("startafter") ?? "");
    const remainingEntries = after === undefined ? 0 : await call.fs.count(call.path, { after });
    const partialListing = { FileStatuses: { FileStatus: statuses } };
    return json({ DirectoryListing: { partialListing, remainingEntries } });
  },

  GETCONTENTSUMMARY: async (call) =>
    json({ ContentSummary: { ...(await summarize(call)), ...NO_QUOTAS, ecPolicy: "" } }),
  GETQUOTAUSAGE: async (call) => {
    const { fileCount, directoryCount, spaceConsumed } = await summarize(call);
    const fileAndDirectoryCount = fileCount + directoryCount;
    return json({ QuotaUsage: { fileAndDirectoryCount, spaceConsumed, ...NO_QUOTAS } });
  },

  GETACLSTATUS: async (call) => {
    const { owner, group, mode } = await call.status();
    const stickyBit = (mode & STICKY_BIT) !== 0;
    return json({
      AclStatus: { entries: [], owner, group, permission: mode.toString(8), stickyBit },
    });
  },
  LISTXATTRS: (call) => call.status().then(() => json({ XAttrNames: "[]" })),
  GETXATTRS: async (call) => {
    await call.status();
    const name = call.string("xattr.name");
    if (name === undefined) return json({ XAttrs: [] });
    throw new RemoteException(IO_ERROR, `extended attribute ${describeValue(name)} not found`);
  },
  CHECKACCESS: (call) => call.status().then(() => EMPTY),
  GETHOMEDIRECTORY: ({ user }) => json({ Path: `/user/${user}` }),
  GETTRASHROOT: ({ user }) => json({ Path: `/user/${user}/.Trash` }),
  GETDELEGATIONTOKEN: () => json({ Token: null }),

  GETSERVERDEFAULTS: ({ fs: { layout } }) =>
    json({
      FsServerDefaults: {
        replication: layout.copies,
        blockSize: layout.blockBytes,
        bytesPerChecksum: BYTES_PER_CRC,
        checksumType: 2, // CRC32C
        writePacketSize: 65_536,
        fileBufferSize: 4_096,
        encryptDataTransfer: false,
        trashInterval: 0,
        keyProviderUri: "",
        defaultStoragePolicyId: 7, // HOT
      },
    }),

  // Disk sizes are unknown. Like Hadoop's default implementation, this reports unlimited capacity.
  GETSTATUS: async ({ fs }) => {
    const used = (await fs.health()).nodes.reduce((sum, { bytes }) => sum + bytes, 0);
    const capacity = Number.MAX_SAFE_INTEGER;
    return json({ FsStatus: { used, capacity, remaining: capacity - used } });
  },
};

/** The path and the range are checked in the first step too, where clients expect errors. */
async function open(call: Call): Promise<Result> {
  const from = call.integer("offset") ?? 0;
  const maxLength = call.integer("length") ?? Infinity;
  const file = await call.fs.open(call.path);
  if (from > file.length) {
    const message = `offset ${from} is beyond the end of ${call.path}, which has ${file.length} bytes`;
    throw new RemoteException(END_OF_FILE, message);
  }
  if (call.needsReadRedirect) return REDIRECT;
  const length = Math.min(maxLength, file.length - from);
  const chunks = file.read({ from, length });
  return { kind: "stream", contentType: "application/octet-stream", length, chunks };
}

async function blockLocations(call: Call): Promise<Result> {
  const start = call.integer("offset") ?? 0;
  const end = start + (call.integer("length") ?? Infinity);
  const locations = (await call.fs.blocks(call.path))
    .filter(({ from, length }) => from < end && from + length > start)
    .map(({ from, length, hosts, nodes }) => ({
      offset: from,
      length,
      hosts,
      names: nodes,
      corrupt: false,
      cachedHosts: [],
      topologyPaths: nodes.map((node) => `/default-rack/${node}`),
      storageTypes: nodes.map(() => "DISK"),
    }));
  return json({ BlockLocations: { BlockLocation: locations } });
}

/** Returns a `FileStatus` object of WebHDFS. `pathSuffix` is relative to the call's path. */
async function formatStatus(
  { fs, path }: Call,
  status: FileStatus,
  pathSuffix: string,
): Promise<object> {
  const { id, kind, length, owner, group, mode } = status;
  const childrenNum =
    kind === "file" ? 0 : await fs.count(`${path}/${pathSuffix}`).catch(ignoreRemoved);
  return {
    accessTime: status.accessedAtMs,
    blockSize: status.blockBytes,
    childrenNum: childrenNum ?? 0,
    // 52 bits, which every JSON parser reads exactly.
    fileId: Number.parseInt(id.slice(0, 13), 16),
    group,
    length,
    modificationTime: status.modifiedAtMs,
    owner,
    pathSuffix,
    permission: mode.toString(8),
    replication: status.copies,
    storagePolicy: 0,
    type: kind === "file" ? "FILE" : "DIRECTORY",
  };
}

interface Page {
  readonly statuses: readonly object[];
  /** The last name, if another page may follow. */
  readonly after?: string | undefined;
}

/** Lists a page of a directory. The listing of a file has that file as its only entry. */
async function listPage(call: Call, after: string): Promise<Page> {
  const status = await call.status();
  if (status.kind === "file") return { statuses: [await formatStatus(call, status, "")] };
  const entries: FileStatus[] = [];
  for await (const entry of call.fs.list(call.path, { after })) {
    if (entries.push(entry) === PAGE_ENTRIES) break;
  }
  return {
    statuses: await Promise.all(entries.map((entry) => formatStatus(call, entry, entry.name))),
    after: entries[PAGE_ENTRIES - 1]?.name,
  };
}

/** Streams the JSON of a complete listing, holding one page in memory. */
async function* listAll(call: Call): AsyncGenerator<string> {
  let page = await listPage(call, "");
  yield `{"FileStatuses":{"FileStatus":${JSON.stringify(page.statuses).slice(0, -1)}`;
  while (page.after !== undefined) {
    page = await listPage(call, page.after);
    yield page.statuses.map((status) => `,${JSON.stringify(status)}`).join("");
  }
  yield "]}}";
}

type Summary = Record<"directoryCount" | "fileCount" | "length" | "spaceConsumed", number>;

async function summarize(call: Call): Promise<Summary> {
  const summary = { directoryCount: 0, fileCount: 0, length: 0, spaceConsumed: 0 };
  await addTree(summary, call.fs, call.path, await call.status());
  return summary;
}

async function addTree(
  summary: Summary,
  fs: DistributedFileSystem,
  path: string,
  { kind, length, copies }: FileStatus,
): Promise<void> {
  summary[kind === "file" ? "fileCount" : "directoryCount"]++;
  summary.length += length;
  summary.spaceConsumed += length * copies;
  if (kind === "file") return;
  for await (const entry of fs.list(path)) {
    await addTree(summary, fs, `${path}/${entry.name}`, entry).catch(ignoreRemoved);
  }
}

/** A subdirectory that is removed during a request must not make its parent appear missing. */
function ignoreRemoved(error: unknown): undefined {
  if (!hasCode(error, "not-found", "not-a-folder")) throw error;
  return undefined;
}
