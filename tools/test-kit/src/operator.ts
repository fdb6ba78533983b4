/** Calls a cluster on this machine as its operator, with the token in its data directory. */
import { readFileSync } from "node:fs";
import { join } from "node:path";

/** By the gateway's origin. A later cluster on the same port replaces the entry. */
const directories = new Map<string, string>();

/** Makes a cluster known to the other functions. `Child.url` calls it for a cluster of `up`. */
export function operate(cluster: { readonly url: string; readonly dataDirectory: string }): void {
  directories.set(new URL(cluster.url).origin, cluster.dataDirectory);
}

/** Returns the flags with which a command reaches the cluster at `url`. */
export function flagsFor(url: string): string[] {
  return ["--port", new URL(url).port, "--data", directoryOf(url)];
}

/** Same as `fetch`, with the cluster's admin token. */
export function fetchAsAdmin(url: string, init: RequestInit = {}): Promise<Response> {
  const headers = new Headers(init.headers);
  headers.set("authorization", adminHeaders(directoryOf(url)).authorization);
  return fetch(url, { ...init, headers });
}

export function adminHeaders(dataDirectory: string): { readonly authorization: string } {
  const token = readFileSync(join(dataDirectory, "admin-token"), "utf8").trim();
  return { authorization: `Bearer ${token}` };
}

function directoryOf(url: string): string {
  const directory = directories.get(new URL(url).origin);
  if (directory === undefined) throw new Error(`no cluster is known at ${url}; call operate`);
  return directory;
}
