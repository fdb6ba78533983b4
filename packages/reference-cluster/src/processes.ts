/** The entry point of the child processes, which `bin/process.js` calls. */
import { constants, setPriority } from "node:os";
import type { JobWorkerStart } from "./job-processes.ts";
import type { NodeStart } from "@quorate/cluster/nodes";
import type { OrderSettings } from "./settings.ts";
import { TOPOLOGY } from "./topology.ts";

export { PROGRAM } from "./topology.ts";

/** The argument of a node that another supervisor starts, such as the chaos tests. */
export type OrderNodeStart = NodeStart & OrderSettings;

/**
 * Runs a process until its supervisor stops it. The arguments are its kind and its options as JSON.
 */
export async function runProcess([kind = "", json = ""]: readonly string[]): Promise<void> {
  if (kind === "ranker") {
    const { runJobWorker } = await import("./job-processes.ts");
    return runJobWorker(JSON.parse(json) as JobWorkerStart);
  }
  // Orders take precedence over their counts, even while the streamer loads its modules.
  if (kind === "streamer") setPriority(constants.priority.PRIORITY_BELOW_NORMAL);
  return TOPOLOGY.runChild([kind, kind === "node" ? nestSettings(json) : json]);
}

/** `runChild` expects the settings under `settings`, but an `OrderNodeStart` has them inline. */
function nestSettings(json: string): string {
  const { ring, consensus, queue, ...start } = JSON.parse(json) as OrderNodeStart;
  return JSON.stringify({ settings: { ring, consensus, queue }, ...start });
}
