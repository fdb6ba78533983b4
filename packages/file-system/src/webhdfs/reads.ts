import { crc32c } from "@quorate/runtime/crc32c";
import { createHash, hash } from "node:crypto";
import { hasCode, requireWhole } from "../dfs-error.ts";
import type { DistributedFileSystem } from "../file-system.ts";
import type { FileStatus, OpenFile } from "../open-file.ts";
import { type Call, type Operations, RemoteException } from "./call.ts";

const PAGE = 1_000;
const BYTES_PER_CRC = 512;
const NO_QUOTAS = { quota: -1, spaceQuota: -1, typeQuota: {} };

/** The operations of GET. */
export const READS: Operations = {
  OPEN: async (call) => {
    const file = await call.fs.open(call.path);
    const from = call.number("offset") ?? 0;
    if (from > file.length)
      throw new RemoteException(
        403,
        "java.io.EOFException",
        `the file ends at ${file.length}, before ${from}`,
      );
    if (call.flag("noredirect")) return { redirects: true };
    const length = Math.min(call.number("length") ?? Infinity, file.length - from);
    return {
      bytes: { length, type: "application/octet-stream", parts: file.read({ from, length }) },
    };
  },

  GETFILESTATUS: async (call) => ({
    json: { FileStatus: await shown(call, await call.status(), "") },
  }),

  LISTSTATUS: (call) => ({ bytes: { type: "application/json", parts: wholeList(call) } }),

  LISTSTATUS_BATCH: async (call) => {
    const { statuses, after } = await pageOf(call, call.text("startafter") ?? "");
    const remainingEntries = after === undefined ? 0 : await call.fs.count(call.path, { after });
    return {
      json: {
        DirectoryListing: {
          partialListing: { FileStatuses: { FileStatus: statuses } },
          remainingEntries,
        },
      },
    };
  },

  GETCONTENTSUMMARY: async (call) => ({
    json: {
      ContentSummary: {
        ...(await summaryOf(call.fs, call.path, await call.status())),
        ...NO_QUOTAS,
        ecPolicy: "",
      },
    },
  }),

  GETQUOTAUSAGE: async (call) => {
    const { fileCount, directoryCount, spaceConsumed } = await summaryOf(
      call.fs,
      call.path,
      await call.status(),
    );
    return {
      json: {
        QuotaUsage: {
          fileAndDirectoryCount: fileCount + directoryCount,
          spaceConsumed,
          ...NO_QUOTAS,
        },
      },
    };
  },

  GETFILECHECKSUM: async (call) => {
    const file = await call.fs.open(call.path);
    return call.flag("noredirect")
      ? { redirects: true }
      : { json: { FileChecksum: await checksumOf(file) } };
  },

  GETFILEBLOCKLOCATIONS: async (call) => {
    const first = call.number("offset") ?? 0;
    requireWhole("offset", first, 0);
    const end = first + (call.number("length") ?? Infinity);
    const blocks = (await call.fs.blocks(call.path)).filter(
      ({ from, length }) => from < end && from + length > first,
    );
    const locations = blocks.map(({ from: offset, length, hosts, nodes: names }) => ({
      offset,
      length,
      hosts,
      names,
      corrupt: false,
      cachedHosts: [],
      topologyPaths: names.map((name) => `/default-rack/${name}`),
      storageTypes: names.map(() => "DISK"),
    }));
    return { json: { BlockLocations: { BlockLocation: locations } } };
  },

  GETACLSTATUS: async (call) => {
    const { owner, group, mode } = await call.status();
    return {
      json: {
        AclStatus: {
          entries: [],
          owner,
          group,
          permission: mode.toString(8),
          stickyBit: mode > 0o777,
        },
      },
    };
  },
  LISTXATTRS: (call) => call.status().then(() => ({ json: { XAttrNames: "[]" } })),
  GETXATTRS: (call) => call.status().then(() => ({ json: { XAttrs: [] } })),
  CHECKACCESS: (call) => call.status().then(() => ({})),
  GETHOMEDIRECTORY: ({ user }) => ({ json: { Path: `/user/${user}` } }),
  GETTRASHROOT: ({ user }) => ({ json: { Path: `/user/${user}/.Trash` } }),
  GETDELEGATIONTOKEN: () => ({ json: { Token: null } }),

  GETSERVERDEFAULTS: ({ fs: { layout } }) => ({
    json: {
      FsServerDefaults: {
        replication: layout.copies,
        blockSize: layout.blockBytes,
        bytesPerChecksum: BYTES_PER_CRC,
        checksumType: 2,
        writePacketSize: 65_536,
        fileBufferSize: 4_096,
        encryptDataTransfer: false,
        trashInterval: 0,
        keyProviderUri: "",
        defaultStoragePolicyId: 7,
      },
    },
  }),

  // How large the disks are is not known: as Hadoop's own answer for such file systems, there is no end to them.
  GETSTATUS: async ({ fs }) => {
    const used = (await fs.health()).nodes.reduce((sum, { bytes }) => sum + bytes, 0);
    const capacity = Number.MAX_SAFE_INTEGER;
    return { json: { FsStatus: { used, capacity, remaining: capacity - used } } };
  },
};

async function shown({ fs, path }: Call, status: FileStatus, pathSuffix: string): Promise<object> {
  const { id, kind, length, owner, group, mode } = status;
  const gone = (error: unknown) =>
    hasCode(error, "not-found", "not-a-folder") ? 0 : Promise.reject(error);
  return {
    accessTime: status.accessedAtMs,
    blockSize: status.blockBytes,
    childrenNum: kind === "file" ? 0 : await fs.count(`${path}/${pathSuffix}`).catch(gone),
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

/** A file lists itself. `after`: where the next page begins, if there may be one. */
async function pageOf(
  call: Call,
  after: string,
): Promise<{ readonly statuses: readonly object[]; readonly after?: string | undefined }> {
  const own = await call.status();
  if (own.kind === "file") return { statuses: [await shown(call, own, "")] };
  const page: FileStatus[] = [];
  for await (const each of call.fs.list(call.path, { after })) if (page.push(each) === PAGE) break;
  return {
    statuses: await Promise.all(page.map((each) => shown(call, each, each.name))),
    after: page[PAGE - 1]?.name,
  };
}

async function* wholeList(call: Call): AsyncGenerator<string> {
  let page = await pageOf(call, "");
  yield `{"FileStatuses":{"FileStatus":${JSON.stringify(page.statuses).slice(0, -1)}`;
  while (page.after !== undefined) {
    page = await pageOf(call, page.after);
    yield page.statuses.map((each) => `,${JSON.stringify(each)}`).join("");
  }
  yield "]}}";
}

type Summary = Record<"directoryCount" | "fileCount" | "length" | "spaceConsumed", number>;

async function summaryOf(
  fs: DistributedFileSystem,
  path: string,
  { kind, length, copies }: FileStatus,
  sum: Summary = { directoryCount: 0, fileCount: 0, length: 0, spaceConsumed: 0 },
): Promise<Summary> {
  sum[kind === "file" ? "fileCount" : "directoryCount"]++;
  sum.length += length;
  sum.spaceConsumed += length * copies;
  if (kind === "folder")
    for await (const each of fs.list(path)) await summaryOf(fs, `${path}/${each.name}`, each, sum);
  return sum;
}

/** What HDFS says of the same bytes in blocks of the same size: the MD5 of the MD5s of each block's CRCs. It reads the file. */
async function checksumOf(file: OpenFile): Promise<object> {
  const { length, blockBytes } = file;
  const digests: Buffer[] = [];
  for (let from = 0; from < length; from += blockBytes) {
    const digest = createHash("md5");
    let rest = Buffer.alloc(0);
    for await (const part of file.read({ from, length: blockBytes })) {
      const bytes = Buffer.concat([rest, part]);
      rest = bytes.subarray(bytes.length - (bytes.length % BYTES_PER_CRC));
      digest.update(crcsOf(bytes.subarray(0, bytes.length - rest.length)));
    }
    digests.push(digest.update(crcsOf(rest)).digest());
  }
  // Hadoop digests all of a buffer that doubles as it grows.
  const padded = Buffer.alloc(2 ** Math.ceil(Math.log2(Math.max(32, 16 * digests.length))));
  padded.set(Buffer.concat(digests));
  const crcsPerBlock = digests.length > 1 ? Math.ceil(blockBytes / BYTES_PER_CRC) : 0;
  const hex = (value: number, digits: number): string => value.toString(16).padStart(digits, "0");
  return {
    algorithm: `MD5-of-${crcsPerBlock}MD5-of-${length > 0 ? `${BYTES_PER_CRC}CRC32C` : "0CRC32"}`,
    bytes: `${hex(length > 0 ? BYTES_PER_CRC : 0, 8)}${hex(crcsPerBlock, 16)}${hash("md5", padded)}00000000`,
    length: 28,
  };
}

function crcsOf(bytes: Buffer): Buffer {
  const crcs = Buffer.alloc(4 * Math.ceil(bytes.length / BYTES_PER_CRC));
  for (let at = 0; at < crcs.length / 4; at++) {
    crcs.writeUInt32BE(
      crc32c(bytes.subarray(at * BYTES_PER_CRC, (at + 1) * BYTES_PER_CRC)),
      4 * at,
    );
  }
  return crcs;
}
