import { randomUUID } from "node:crypto";
import { createReadStream } from "node:fs";
import { readdir } from "node:fs/promises";
import { join, posix } from "node:path";
import { DFS, dfsDisk, dfsFailure, dfsUrl, inDfs } from "../disk/dfs-disk.ts";
import { MapReduceError } from "../mapreduce-error.ts";
import { SUCCESS_NAME } from "./output-names.ts";

export interface DfsOutputOptions {
  /** Whether it takes the place of an earlier result; between two renames there is then none. @default false */
  readonly overwrite?: boolean | undefined;
  readonly signal?: AbortSignal | undefined;
}

/** Returns whether something is there. @throws {MapReduceError} `output-exists`: that is not to be replaced. */
export function requireDfsOutput(path: string, overwrite: boolean): boolean {
  try {
    if (!dfsDisk.exists(path)) return false;
    if (overwrite && dfsDisk.isFolder(path) && dfsDisk.exists(posix.join(path, SUCCESS_NAME)))
      return true;
  } catch (cause) {
    throw failed(path, cause);
  }
  const advice = overwrite
    ? `it has no ${SUCCESS_NAME}, and so is no job's result`
    : "choose another folder, or allow overwrite";
  throw new MapReduceError("output-exists", `${DFS}${path} is there already; ${advice}`);
}

/**
 * Copies a job's result to the distributed file system, where it appears by one rename. `runJob` does so by itself for
 * an output such as `dfs:/words`.
 *
 * @throws {MapReduceError} `output-exists`, `output-failed`.
 */
export async function copyToDfs(
  folder: string,
  output: string,
  { overwrite = false, signal }: DfsOutputOptions = {},
): Promise<void> {
  const path = inDfs(output);
  if (path === undefined)
    throw new MapReduceError("invalid-job", `${output} does not begin with ${DFS}/`);
  // Inputs leave out what begins so.
  const made = posix.join(posix.dirname(path), `_temporary-${randomUUID()}`);
  const old = `${made}-old`;
  const rename = (from: string, destination: string) =>
    ask(from, dfsUrl(from, "RENAME", { destination, renameoptions: "NONE" }));
  const remove = (what: string) =>
    ask(what, dfsUrl(what, "DELETE", { recursive: "true" }), { method: "DELETE" }).catch(() => {});
  let isAside = false;
  try {
    await upload(folder, made, signal);
    isAside = requireDfsOutput(path, overwrite);
    if (isAside) await rename(path, old);
    await rename(made, path);
  } catch (cause) {
    if (isAside) await rename(old, path).catch(() => {}); // then it stays under its other name
    await remove(made);
    throw failed(path, cause);
  }
  if (isAside) await remove(old);
}

async function upload(folder: string, to: string, signal: AbortSignal | undefined): Promise<void> {
  for (const entry of await readdir(folder, { withFileTypes: true })) {
    const [local, path] = [join(folder, entry.name), posix.join(to, entry.name)];
    if (entry.isDirectory()) {
      await upload(local, path, signal);
      continue;
    }
    const { Location } = JSON.parse(
      await ask(path, dfsUrl(path, "CREATE", { noredirect: "true" })),
    ) as { Location: string };
    // If it might have to follow a redirect, `fetch` would keep all of the body in memory.
    await ask(path, Location, {
      body: createReadStream(local),
      duplex: "half",
      redirect: "error",
      window: null,
      signal: signal ?? null,
    });
  }
}

async function ask(path: string, url: string, request?: RequestInit): Promise<string> {
  const response = await fetch(url, { method: "PUT", ...request }).catch((error: Error) => {
    throw dfsFailure(path, 0, ((error.cause ?? error) as Error).message);
  });
  const said = await response.text();
  if (response.ok) return said;
  throw dfsFailure(path, response.status, said);
}

function failed(path: string, cause: unknown): MapReduceError {
  if (cause instanceof MapReduceError) return cause;
  return new MapReduceError(
    "output-failed",
    `cannot write ${DFS}${path}: ${(cause as Error).message}`,
    { cause },
  );
}
