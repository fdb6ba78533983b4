import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { build } from "tsup";

/** The bundled `worker.ts`. A process that loads TypeScript sources takes a second to start. */
export interface BuiltWorker {
  readonly program: string;
  remove(): Promise<void>;
}

export async function buildWorker(): Promise<BuiltWorker> {
  const folder = await mkdtemp(join(tmpdir(), "quorate-worker-"));
  await build({
    config: false,
    silent: true,
    format: "esm",
    target: "node20",
    entry: { worker: join(import.meta.dirname, "worker.ts") },
    outDir: folder,
    noExternal: [/./],
    outExtension: () => ({ js: ".mjs" }),
    esbuildOptions: (options) => {
      options.conditions = ["@quorate/source"];
    },
  });
  return {
    program: join(folder, "worker.mjs"),
    remove: () => rm(folder, { recursive: true }),
  };
}
