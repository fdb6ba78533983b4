/** The admin token of a cluster on one machine. It is stored in the data directory. */
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { systemFileSystem } from "@quorate/runtime";
import { replaceFile } from "@quorate/runtime/internal";
import { generateToken } from "../nodes/machines/access.ts";

const TOKEN_FILE = "admin-token";
export const LOGIN_FILE = "dashboard.html";
const OWNER_ONLY = { mode: 0o600 };

/** Rejects with the file system's error if the file is missing or belongs to another user. */
export async function readAdminToken(directory: string): Promise<string> {
  return (await readFile(join(directory, TOKEN_FILE), "utf8")).trim();
}

/** Returns the stored token, or a new one. Writing it again restores the mode of a copied file. */
export async function openAdminToken(directory: string): Promise<string> {
  const stored = await readAdminToken(directory).catch(() => "");
  const token = /^[\w-]{43}$/.test(stored) ? stored : generateToken("up", "admin").token;
  await replaceFile(systemFileSystem, join(directory, TOKEN_FILE), `${token}\n`, OWNER_ONLY);
  return token;
}

/** Writes a private page that redirects to the dashboard at `page`, with the token. */
export function writeLoginPage(directory: string, page: string, token: string): Promise<void> {
  const text = `<!doctype html><meta http-equiv="refresh" content="0; url=${page}#token=${token}">`;
  return replaceFile(systemFileSystem, join(directory, LOGIN_FILE), text, OWNER_ONLY);
}

/** Returns a link to print. Only a terminal gets the token, because other output may be logged. */
export function dashboardLink(
  page: string,
  { adminToken, dataDirectory }: { readonly adminToken: string; readonly dataDirectory: string },
): string {
  if (process.stdout.isTTY) return `${page}#token=${adminToken}`;
  return `${pathToFileURL(join(dataDirectory, LOGIN_FILE)).href} redirects to ${page}`;
}
