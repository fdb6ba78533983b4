import { spawnSync } from "node:child_process";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { reportMissingPeer } from "@quorate/bench";
import { startServer, type StartedServer } from "@quorate/servers";

/** Whether HAProxy is installed. Reports it as missing if not. */
export function hasHaproxy(): boolean {
  if (!spawnSync("haproxy", ["-v"]).error) return true;
  reportMissingPeer("HAProxy", "not installed (apt-get install haproxy)");
  return false;
}

/** Starts HAProxy with one thread. `sections` returns the proxy sections for its port. */
export function startHaproxyWith(sections: (port: number) => string): Promise<StartedServer> {
  return startServer("haproxy", async (directory, port) => {
    const file = join(directory, "haproxy.cfg");
    await writeFile(file, `global\n  nbthread 1\n  maxconn 256\n${sections(port)}\n`);
    const responds = (): Promise<boolean> => fetch(`http://127.0.0.1:${port}`).then(() => true);
    return { command: ["haproxy", "-db", "-f", file], ready: { answers: responds } };
  });
}
