import { existsSync } from "node:fs";
import { isAbsolute } from "node:path";
import { fileURLToPath } from "node:url";
import { MapReduceError } from "../mapreduce-error.ts";

/**
 * Imports a job's module. A TypeScript one is left to Node where it can strip types itself (from
 * 22.18 on), or to the loader that the process was started with; else jiti, which is loaded only
 * then, transpiles it.
 *
 * @throws {MapReduceError} `invalid-job`, with what its code threw as the cause.
 */
export async function loadModule(url: string): Promise<unknown> {
  try {
    return await importModule(url);
  } catch (error) {
    if (error instanceof MapReduceError) throw error;
    const path = url.startsWith("file:") ? fileURLToPath(url) : url;
    const message = `cannot load the job's module ${path}`;
    if (isAbsolute(path) && !existsSync(path)) {
      throw new MapReduceError("invalid-job", `${message}: there is no such file`);
    }
    throw new MapReduceError("invalid-job", `${message}: ${reasonOf(error, path)}`, {
      cause: error,
    });
  }
}

function reasonOf(error: unknown, path: string): string {
  const message = (error as Error)?.message ?? String(error);
  if (!(error instanceof SyntaxError)) return message;
  if (message.endsWith("outside a module")) {
    return `${message}: name it .mjs, or set "type": "module" in its package.json`;
  }
  // Node tells the line only to those who run it.
  return `${message}; node ${JSON.stringify(path)} shows where`;
}

async function importModule(url: string): Promise<unknown> {
  try {
    return await import(/* @vite-ignore */ /* webpackIgnore: true */ url);
  } catch (error) {
    if (!isUnknownExtension(error)) throw error;
    const { createJiti } = await import("jiti");
    return createJiti(url).import(url);
  }
}

function isUnknownExtension(error: unknown): boolean {
  return (error as NodeJS.ErrnoException)?.code === "ERR_UNKNOWN_FILE_EXTENSION";
}
