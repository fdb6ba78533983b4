import { existsSync } from "node:fs";
import { isAbsolute } from "node:path";
import { fileURLToPath } from "node:url";
import { importModule } from "@quorate/runtime/command-line/internal";
import { messageOf } from "@quorate/runtime/options/internal";
import { MapReduceError } from "../mapreduce-error.ts";

/**
 * Imports a job's module, which may be written in TypeScript.
 *
 * @throws {MapReduceError} `invalid-job`, with the module's error as the cause.
 */
export async function loadModule(url: string): Promise<unknown> {
  try {
    return await importModule(url, () => import("jiti"));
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
