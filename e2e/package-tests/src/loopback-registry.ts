import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { type StartedServer, startServer } from "@quorate/servers";
import { InstalledApp } from "./installed-app.ts";

/**
 * Installs Verdaccio into `directory` and starts it on 127.0.0.1. It has no uplink, and accepts
 * `@quorate/*` from anyone.
 */
export async function startRegistry(directory: string): Promise<StartedServer> {
  const app = await InstalledApp.create(directory);
  await app.npmInstall("verdaccio@6.1");
  return startServer("registry", async (folder, port) => {
    const config = {
      storage: join(folder, "storage"),
      listen: `127.0.0.1:${port}`,
      packages: { "@quorate/*": { access: "$all", publish: "$all" } },
      web: { enable: false },
      log: { type: "stdout", level: "warn" },
    };
    await writeFile(join(folder, "config.yaml"), JSON.stringify(config));
    const program = join(directory, "node_modules/verdaccio/bin/verdaccio");
    return {
      command: [process.execPath, program, "--config", "config.yaml"],
      ready: { says: `127.0.0.1:${port}` },
    };
  });
}
