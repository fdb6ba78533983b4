import { FileSystemError } from "@quorate/runtime";
import {
  MessageChannel,
  type MessagePort,
  receiveMessageOnPort,
  Worker,
} from "node:worker_threads";
import type { DiskReader, FileTree } from "./disk.ts";

/** The prefix of paths in the distributed file system. */
export const DFS = "dfs:";
const DEFAULT_SERVER = "http://127.0.0.1:9870";
const TIMEOUT_MS = 120_000;
/** The read-ahead doubles with each sequential read, from the minimum to the maximum. */
const MIN_READ_AHEAD_BYTES = 64 * 1_024;
const MAX_READ_AHEAD_BYTES = 4 * 1_024 * 1_024;

interface Status {
  readonly type: "FILE" | "DIRECTORY" | "SYMLINK";
  readonly length: number;
  /** The entry's name in a listing. Empty if the status describes the requested path itself. */
  readonly pathSuffix: string;
  readonly fileId?: number;
  readonly modificationTime?: number;
}

/** A block of a file and the hosts that store it. */
export interface DfsBlock {
  readonly offset: number;
  readonly length: number;
  readonly hosts: readonly string[];
}

/** Strips the `dfs:` prefix from a path. Returns `undefined` for any other path. */
export function inDfs(path: string): string | undefined {
  return path.startsWith(`${DFS}/`) ? path.slice(DFS.length) : undefined;
}

/** Builds a WebHDFS request URL for the server in `QUORATE_DFS`, preserving that URL's query. */
export function dfsUrl(
  path: string,
  op: string,
  parameters: Readonly<Record<string, string | number>> = {},
): string {
  const server = process.env["QUORATE_DFS"] ?? DEFAULT_SERVER;
  const url = /^https?:\/\//.test(server) ? URL.parse(server) : null;
  // `fetch` rejects credentials in a URL, with a message that would reveal them.
  if (!url || url.username !== "" || url.password !== "") {
    throw new Error(`QUORATE_DFS must be a URL such as ${DEFAULT_SERVER}, without credentials`);
  }
  url.pathname = `/webhdfs/v1${path.split("/").map(encodeURIComponent).join("/")}`;
  for (const [name, value] of Object.entries<string | number>({ ...parameters, op })) {
    url.searchParams.set(name, `${value}`);
  }
  return url.href;
}

/**
 * Creates the error for a failed request.
 *
 * @param status The HTTP status, or 0 if there was no response.
 * @param detail The response body, or the reason why there was no response.
 */
export function dfsFailure(path: string, status: number, detail: string): FileSystemError {
  const [, message = detail.slice(0, 200)] = /"message":"((?:[^"\\]|\\[^n])*)/.exec(detail) ?? [];
  const server = new URL(dfsUrl("/", "")).origin;
  const reason =
    status === 0
      ? `${server} did not respond (${detail}); set QUORATE_DFS to the file system's address`
      : `${server} responded: ${message}`;
  return new FileSystemError(status === 404 ? "not-found" : "io-error", DFS + path, reason);
}

/**
 * Reads files from a WebHDFS server, by paths that start with `dfs:/`. Tasks read synchronously, so
 * a helper thread sends each request while the calling thread blocks.
 */
export const dfsDisk: {
  open(path: string): DiskReader;
  blocks(path: string): readonly DfsBlock[];
} = {
  blocks: (path) =>
    query(
      inDfs(path)!,
      "GETFILEBLOCKLOCATIONS",
      ["BlockLocations", "BlockLocation"],
      arrayOf(isBlock),
    ),
  open: (path) => open(inDfs(path)!),
};

/** Returns a tree for one search. It requests a path's type once, or takes it from a listing. */
export function dfsTree(): FileTree {
  const types = new Map<string, Status["type"] | undefined>();
  const typeOf = (path: string): Status["type"] | undefined =>
    types.getOrInsertComputed(path, () => statusOf(inDfs(path)!)?.type);
  return {
    exists: (path) => typeOf(path) !== undefined,
    isDirectory: (path) => typeOf(path) === "DIRECTORY",
    list(path) {
      const entries = query(
        inDfs(path)!,
        "LISTSTATUS",
        ["FileStatuses", "FileStatus"],
        arrayOf(isStatus),
      ).filter(({ pathSuffix }) => pathSuffix !== "");
      for (const { pathSuffix, type } of entries) {
        // Only the status of a link reports its target's type.
        if (type !== "SYMLINK") types.set(`${path}/${pathSuffix}`, type);
      }
      return entries.map(({ pathSuffix }) => pathSuffix);
    },
  };
}

function open(path: string): DiskReader {
  const status = query(path, "GETFILESTATUS", ["FileStatus"], isStatus);
  const { length: size, fileId = 0, modificationTime = 0 } = status;
  const identity = { volume: DFS, number: fileId, modifiedAtMs: modificationTime };
  // `ahead` holds the bytes of the last response, which start at `offset` in the file.
  let offset = 0;
  let ahead: Buffer = Buffer.alloc(0);
  const read = (into: Uint8Array, position: number): number => {
    const end = Math.min(size, position + into.length);
    let at = position;
    while (at < end) {
      if (at < offset || at >= offset + ahead.length) {
        const more =
          at === offset + ahead.length ? Math.min(MAX_READ_AHEAD_BYTES, 2 * ahead.length) : 0;
        ahead = get(path, "OPEN", {
          offset: at,
          data: "true", // Skips the redirect on Quorate's server.
          length: Math.min(size - at, Math.max(MIN_READ_AHEAD_BYTES, more, end - at)),
        });
        offset = at;
        if (ahead.length === 0) break;
      }
      at += ahead.copy(into, at - position, at - offset);
    }
    return at - position;
  };
  return { size, identity, currentStatus: () => open(path), read, close: () => {} };
}

function statusOf(path: string): Status | undefined {
  try {
    return query(path, "GETFILESTATUS", ["FileStatus"], isStatus);
  } catch (error) {
    if (error instanceof FileSystemError && error.code === "not-found") return undefined;
    throw error;
  }
}

type Guard<T> = (value: unknown) => value is T;

/** Requests JSON and returns the validated value that is nested under `keys`. */
function query<T>(path: string, op: string, keys: readonly string[], isValid: Guard<T>): T {
  const body = get(path, op).toString();
  try {
    let value: unknown = JSON.parse(body);
    for (const key of keys) value = (value as Record<string, unknown>)[key];
    if (isValid(value)) return value;
  } catch {
    // Reported below, like any other malformed response.
  }
  throw dfsFailure(path, 200, `an invalid ${op} result; is QUORATE_DFS a WebHDFS server?`);
}

function arrayOf<T>(isItem: Guard<T>): Guard<T[]> {
  return (value): value is T[] => Array.isArray(value) && value.every(isItem);
}

function isStatus(value: unknown): value is Status {
  const { type, length, pathSuffix } = value as Partial<Status>;
  return typeof type === "string" && Number.isSafeInteger(length) && typeof pathSuffix === "string";
}

function isBlock(value: unknown): value is DfsBlock {
  const { offset, length, hosts } = value as Partial<DfsBlock>;
  return Number.isSafeInteger(offset) && Number.isSafeInteger(length) && Array.isArray(hosts);
}

/** The helper thread's source. It is a string so that bundlers do not need to locate a file. */
const REQUEST_THREAD_SOURCE = `
const { port, responded } = require("node:worker_threads").workerData;
port.on("message", async (url) => {
  try {
    const response = await fetch(url);
    const body = await response.arrayBuffer();
    port.postMessage({ status: response.status, body }, [body]);
  } catch (error) {
    port.postMessage({ status: 0, body: new TextEncoder().encode((error.cause ?? error).message).buffer });
  }
  Atomics.store(responded, 0, 1);
  Atomics.notify(responded, 0);
});`;

interface RequestThread {
  readonly thread: Worker;
  readonly port: MessagePort;
  /** One flag in shared memory: set to 0 before a request, and to 1 once its response is posted. */
  readonly responded: Int32Array;
}

let requestThread: RequestThread | undefined;

function startRequestThread(): RequestThread {
  const { port1, port2: port } = new MessageChannel();
  const responded = new Int32Array(new SharedArrayBuffer(4));
  const thread = new Worker(REQUEST_THREAD_SOURCE, {
    eval: true,
    execArgv: [],
    workerData: { port, responded },
    transferList: [port],
  });
  thread.unref();
  return { thread, port: port1, responded };
}

function get(
  path: string,
  op: string,
  parameters?: Readonly<Record<string, string | number>>,
): Buffer {
  const { thread, port, responded } = (requestThread ??= startRequestThread());
  Atomics.store(responded, 0, 0);
  port.postMessage(dfsUrl(path, op, parameters), []);
  // Loop, because a late notification for the previous response can end the wait early.
  while (Atomics.load(responded, 0) === 0) {
    if (Atomics.wait(responded, 0, 0, TIMEOUT_MS) !== "timed-out") continue;
    requestThread = undefined;
    void thread.terminate();
    throw dfsFailure(
      path,
      0,
      "timed out after two minutes; the server must not run in the job's thread",
    );
  }
  const { status, body } = receiveMessageOnPort(port)!.message as {
    status: number;
    body: ArrayBuffer;
  };
  if (status === 200) return Buffer.from(body);
  throw dfsFailure(path, status, Buffer.from(body).toString());
}
