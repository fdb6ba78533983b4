/** An instance's side of `up --watch` and `up --inspect`. */
import { disableWatchdog } from "../supervisor/watchdog.ts";
import { type ClusterPlan, MAX_REQUEST_TIMEOUT_MS } from "./cluster-plan.ts";
import { outlineOf } from "./outline.ts";

/** Additional startup arguments of an instance. */
export interface Development {
  readonly isWatched: boolean;
  readonly inspectPort: number | undefined;
}

export async function prepareForDevelopment(
  plan: ClusterPlan,
  { isWatched, inspectPort }: Development,
): Promise<void> {
  if (isWatched) process.send?.({ outline: outlineOf(plan) }, undefined, undefined, () => {});
  if (inspectPort === undefined) return;
  disableWatchdog();
  plan.fetchTimeoutMs = MAX_REQUEST_TIMEOUT_MS;
  const inspector = await import("node:inspector");
  inspector.open(inspectPort, "127.0.0.1");
  // Otherwise the exit waits until the debugger disconnects.
  process.once("exit", () => inspector.close());
}
