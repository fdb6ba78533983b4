/** The port of a cluster on one machine. Its commands find it in the data directory. */
import { rm } from "node:fs/promises";
import { join } from "node:path";
import { systemFileSystem } from "@quorate/runtime";
import { replaceFile } from "@quorate/runtime/internal";
import { hasProcessEnded, pidScope } from "@quorate/runtime/threads/internal";
import { readText } from "../nodes/read-text.ts";
import { LOGIN_FILE } from "./admin-token.ts";

interface PortRecord {
  readonly port: number;
  /** The gateway's process. If that was killed, another program may have taken the port. */
  readonly pid: number;
  /** See `pidScope`. A command in another container cannot look for that process. */
  readonly scope: string;
}

const FILE = "gateway.json";

/** Records that this process listens on `port`. */
export function recordPort(directory: string, port: number): Promise<void> {
  const record: PortRecord = { port, pid: process.pid, scope: pidScope() };
  return replaceFile(systemFileSystem, join(directory, FILE), `${JSON.stringify(record)}\n`);
}

/** Removes the files that name the port, so that no token is sent to its next owner. */
export async function removePort(directory: string): Promise<void> {
  for (const name of [LOGIN_FILE, FILE]) await rm(join(directory, name), { force: true });
}

/** Resolves with the port of the cluster that runs in a data directory, if one does. */
export async function findPort(directory: string): Promise<number | undefined> {
  const text = await readText(systemFileSystem, join(directory, FILE));
  if (text === undefined) return portOfLoginPage(directory);
  const { port, pid, scope } = JSON.parse(text) as PortRecord;
  return hasProcessEnded(pid, scope) ? undefined : port;
}

/** The `up` of release 0.3.0 records its port only there. */
async function portOfLoginPage(directory: string): Promise<number | undefined> {
  const page = await readText(systemFileSystem, join(directory, LOGIN_FILE));
  const [, port] = /url=http:\/\/127\.0\.0\.1:(\d+)\//.exec(page ?? "") ?? [];
  return port === undefined ? undefined : Number(port);
}
