import { randomUUID } from "node:crypto";
import { createReadStream } from "node:fs";
import { readdir } from "node:fs/promises";
import { join, posix } from "node:path";
import { filesBelow } from "../disk/files-below.ts";
import { rejectForeignFiles } from "../result/foreign-files.ts";
import { is, messageOf, type OptionRules } from "@quorate/runtime/options/internal";
import { checkAborted } from "../check-aborted.ts";
import { DFS, dfsFailure, dfsTree, dfsUrl, inDfs } from "../disk/dfs-disk.ts";
import { MapReduceError, validate } from "../mapreduce-error.ts";
import { SUCCESS_NAME } from "../result/output-names.ts";

export interface DfsOutputOptions {
  /**
   * Replaces an earlier result. This takes two renames, between which the path does not exist.
   *
   * @default false
   */
  readonly overwrite?: boolean | undefined;
  readonly signal?: AbortSignal | undefined;
}

const RULES: OptionRules<DfsOutputOptions> = { overwrite: is.boolean, signal: is.abortSignal };

/**
 * Checks that a result may be written to `path`, and returns whether it would replace one.
 *
 * @throws {MapReduceError} `output-exists` if the path exists and must not be replaced.
 */
export function requireDfsOutput(path: string, overwrite: boolean): boolean {
  try {
    const tree = dfsTree();
    if (!tree.exists(DFS + path)) return false;
    const success = DFS + posix.join(path, SUCCESS_NAME);
    if (overwrite && tree.isDirectory(DFS + path) && tree.exists(success)) {
      rejectForeignFiles(DFS + path, filesBelow(tree, DFS + path));
      return true;
    }
  } catch (cause) {
    throw uploadError(path, cause);
  }
  const advice = overwrite
    ? `it has no ${SUCCESS_NAME} file, so it is not the output of a job and is never overwritten`
    : "choose another directory, or set overwrite";
  throw new MapReduceError("output-exists", `${DFS}${path} already exists; ${advice}`);
}

/**
 * Uploads a local result to the distributed file system and publishes it with one rename. `runJob`
 * does this automatically for an output such as `dfs:/words`.
 *
 * @throws {MapReduceError} `invalid-job`, `output-exists`, `output-failed` or `aborted`.
 */
export async function copyToDfs(
  directory: string,
  output: string,
  options: DfsOutputOptions = {},
): Promise<void> {
  validate.argument("directory", directory, is.nonEmptyString);
  validate.argument("output", output, is.string);
  const { overwrite = false, signal } = validate.options("copyToDfs", options, RULES);
  const path = inDfs(output);
  if (path === undefined) {
    throw new MapReduceError("invalid-job", `output must start with ${DFS}/, not ${output}`);
  }
  // Inputs skip names that start with an underscore.
  const staging = posix.join(posix.dirname(path), `_temporary-${randomUUID()}`);
  const old = `${staging}-old`;
  const rename = (from: string, destination: string) =>
    send(from, dfsUrl(from, "RENAME", { destination, renameoptions: "NONE" }));
  const remove = (target: string) =>
    send(target, dfsUrl(target, "DELETE", { recursive: "true" }), { method: "DELETE" }).catch(
      () => {},
    );
  let isReplacing = false;
  try {
    await upload(directory, staging, signal);
    checkAborted(signal);
    isReplacing = requireDfsOutput(path, overwrite);
    if (isReplacing) await rename(path, old);
    await rename(staging, path);
  } catch (cause) {
    let note = "";
    if (isReplacing) {
      await rename(old, path).catch(() => {
        note = `; the path may hold either result, or the previous one may be at ${DFS}${old}`;
      });
    }
    await remove(staging);
    if (!isReplacing) checkAborted(signal);
    throw uploadError(path, cause, note);
  }
  if (isReplacing) await remove(old);
}

async function upload(
  directory: string,
  to: string,
  signal: AbortSignal | undefined,
): Promise<void> {
  for (const entry of await readdir(directory, { withFileTypes: true })) {
    const local = join(directory, entry.name);
    const path = posix.join(to, entry.name);
    if (entry.isDirectory()) {
      await upload(local, path, signal);
      continue;
    }
    const response = await send(path, dfsUrl(path, "CREATE", { noredirect: "true" }));
    const { Location } = JSON.parse(response) as { readonly Location?: unknown };
    if (typeof Location !== "string") throw new Error("the CREATE response has no Location");
    // Unless redirects are disabled, `fetch` buffers the whole body so that it can resend it.
    await send(path, Location, {
      body: createReadStream(local),
      duplex: "half",
      redirect: "error",
      window: null,
      signal: signal ?? null,
    });
  }
}

/** Sends one request. `fetch` times out after five minutes without a response. */
async function send(path: string, url: string, request?: RequestInit): Promise<string> {
  const response = await fetch(url, { method: "PUT", ...request }).catch((error: Error) => {
    throw dfsFailure(path, 0, messageOf(error.cause ?? error));
  });
  const body = await response.text();
  if (response.ok) return body;
  throw dfsFailure(path, response.status, body);
}

function uploadError(path: string, cause: unknown, note = ""): MapReduceError {
  if (cause instanceof MapReduceError) return cause;
  return new MapReduceError(
    "output-failed",
    `cannot write ${DFS}${path}: ${messageOf(cause)}${note}`,
    { cause },
  );
}
