import { existsSync } from "node:fs";
import { isAbsolute } from "node:path";
import { fileURLToPath } from "node:url";
import { messageOf } from "@quorate/runtime/options";
import { MapReduceError } from "../mapreduce-error.ts";

/**
 * Imports a job's module. TypeScript is handled by Node.js 22.18 and later, or by the process's
 * loader. Otherwise jiti is loaded to transpile it.
 *
 * @throws {MapReduceError} `invalid-job`, with the module's error as the cause.
 */
export async function loadModule(url: string): Promise<unknown> {
  try {
    return await importModule(url);
  } catch (error) {
    if (error instanceof MapReduceError) throw error;
    const path = url.startsWith("file:") ? fileURLToPath(url) : url;
    const message = `cannot load the job's module ${path}`;
    if (isAbsolute(path) && !existsSync(path)) {
      throw new MapReduceError("invalid-job", `${message}: file not found`);
    }
    throw new MapReduceError("invalid-job", `${message}: ${reasonOf(error, path)}`, {
      cause: error,
    });
  }
}

function reasonOf(error: unknown, path: string): string {
  const message = messageOf(error);
  if (!(error instanceof SyntaxError)) return message;
  if (message.endsWith("outside a module")) {
    return `${message}: use the extension .mjs, or set "type": "module" in its package.json`;
  }
  // Node.js reports the line of a syntax error only when it runs the file directly.
  return `${message}; run node ${JSON.stringify(path)} to see the line`;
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
