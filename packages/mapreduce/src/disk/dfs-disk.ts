import { FileSystemError } from "@quorate/runtime";
import {
  MessageChannel,
  type MessagePort,
  receiveMessageOnPort,
  Worker,
} from "node:worker_threads";
import type { Disk, DiskReader } from "./disk.ts";

/** What paths begin with that are in the distributed file system. */
export const DFS = "dfs:";
const DEFAULT_SERVER = "http://127.0.0.1:9870";
const TIMEOUT_MS = 120_000;
/** A reader that goes on gets twice as much each time, up to the most. */
const LEAST_AHEAD_BYTES = 64 * 1_024;
const MOST_AHEAD_BYTES = 4 * 1_024 * 1_024;

/** What inputs need of a disk. */
export type ReadableDisk = Pick<Disk, "open" | "list" | "exists" | "isFolder" | "realPath">;

interface Status {
  readonly type: "FILE" | "DIRECTORY";
  readonly length: number;
  readonly pathSuffix: string;
}

/** A part of a file, and the machines that have it. */
export interface DfsBlock {
  readonly offset: number;
  readonly length: number;
  readonly hosts: readonly string[];
}

/** The path within the distributed file system; undefined for any other. */
export function inDfs(path: string): string | undefined {
  return path.startsWith(`${DFS}/`) ? path.slice(DFS.length) : undefined;
}

/** Of a request of WebHDFS, to the server that `QUORATE_DFS` names, with what that has as its query. */
export function dfsUrl(
  path: string,
  op: string,
  parameters: Readonly<Record<string, string | number>> = {},
): string {
  const server = process.env["QUORATE_DFS"] ?? DEFAULT_SERVER;
  if (!/^https?:\/\//.test(server))
    throw new Error(`QUORATE_DFS must be a URL such as ${DEFAULT_SERVER}`);
  const url = new URL(server);
  url.pathname = `/webhdfs/v1${path.split("/").map(encodeURIComponent).join("/")}`;
  for (const [name, value] of Object.entries<string | number>({ ...parameters, op }))
    url.searchParams.set(name, `${value}`);
  return url.href;
}

/** @param status 0 where no answer came */
export function dfsFailure(path: string, status: number, said: string): FileSystemError {
  const [, message = said.slice(0, 200)] = /"message":"((?:[^"\\]|\\[^n])*)/.exec(said) ?? [];
  const server = new URL(dfsUrl("/", "")).origin;
  const why =
    status === 0
      ? `${server} does not answer (${said}); QUORATE_DFS says where the file system is`
      : `${server} says: ${message}`;
  return new FileSystemError(status === 404 ? "not-found" : "io-error", DFS + path, why);
}

/** The files of a server of WebHDFS. Tasks read synchronously, so a thread asks while the caller waits. */
export const dfsDisk: ReadableDisk & { blocks(path: string): readonly DfsBlock[] } = {
  exists: (path) => statusOf(path) !== undefined,
  isFolder: (path) => statusOf(path)?.type === "DIRECTORY",
  list: (path) => {
    const { FileStatuses } = jsonOf(path, "LISTSTATUS") as {
      FileStatuses: { FileStatus: Status[] };
    };
    return FileStatuses.FileStatus.map(({ pathSuffix }) => pathSuffix).filter(
      (name) => name !== "",
    );
  },
  blocks: (path) =>
    (jsonOf(path, "GETFILEBLOCKLOCATIONS") as { BlockLocations: { BlockLocation: DfsBlock[] } })
      .BlockLocations.BlockLocation,
  open,
};

function open(path: string): DiskReader {
  const { length: size } = (jsonOf(path, "GETFILESTATUS") as { FileStatus: Status }).FileStatus;
  let [offset, ahead]: [number, Buffer] = [0, Buffer.alloc(0)];
  const read = (into: Uint8Array, position: number): number => {
    const end = Math.min(size, position + into.length);
    let at = position;
    while (at < end) {
      if (at < offset || at >= offset + ahead.length) {
        const more =
          at === offset + ahead.length ? Math.min(MOST_AHEAD_BYTES, 2 * ahead.length) : 0;
        ahead = get(path, "OPEN", {
          offset: at,
          length: Math.min(size - at, Math.max(LEAST_AHEAD_BYTES, more, end - at)),
        });
        offset = at;
        if (ahead.length === 0) break;
      }
      at += ahead.copy(into, at - position, at - offset);
    }
    return at - position;
  };
  return { size, read, close: () => {} };
}

function statusOf(path: string): Status | undefined {
  try {
    return (jsonOf(path, "GETFILESTATUS") as { FileStatus: Status }).FileStatus;
  } catch (error) {
    if (error instanceof FileSystemError && error.code === "not-found") return undefined;
    throw error;
  }
}

function jsonOf(path: string, op: string): unknown {
  return JSON.parse(get(path, op).toString());
}

/** As text, so that no bundler has to find a file. */
const ASKING = `
const { port, answered } = require("node:worker_threads").workerData;
port.on("message", async (url) => {
  try {
    const response = await fetch(url);
    const body = await response.arrayBuffer();
    port.postMessage({ status: response.status, body }, [body]);
  } catch (error) {
    port.postMessage({ status: 0, body: new TextEncoder().encode((error.cause ?? error).message).buffer });
  }
  Atomics.store(answered, 0, 1);
  Atomics.notify(answered, 0);
});`;

interface Asker {
  readonly thread: Worker;
  readonly port: MessagePort;
  readonly answered: Int32Array;
}

let asker: Asker | undefined;

function startAsker(): Asker {
  const { port1, port2: port } = new MessageChannel();
  const answered = new Int32Array(new SharedArrayBuffer(4));
  const thread = new Worker(ASKING, {
    eval: true,
    execArgv: [],
    workerData: { port, answered },
    transferList: [port],
  });
  thread.unref();
  return { thread, port: port1, answered };
}

function get(path: string, op: string, parameters?: Readonly<Record<string, number>>): Buffer {
  const { thread, port, answered } = (asker ??= startAsker());
  Atomics.store(answered, 0, 0);
  port.postMessage(dfsUrl(path, op, parameters), []);
  // The notice of the answer before may still come.
  while (Atomics.load(answered, 0) === 0) {
    if (Atomics.wait(answered, 0, 0, TIMEOUT_MS) !== "timed-out") continue;
    asker = undefined;
    void thread.terminate();
    throw dfsFailure(path, 0, "in two minutes; it cannot if it runs in the thread of the job");
  }
  const { status, body } = receiveMessageOnPort(port)!.message as {
    status: number;
    body: ArrayBuffer;
  };
  if (status === 200) return Buffer.from(body);
  throw dfsFailure(path, status, Buffer.from(body).toString());
}
