import { Simulation } from "./world/simulation.ts";
import type { SimulationOptions } from "./world/simulation-options.ts";

/**
 * Creates a simulated world. Add nodes with `node()`. Simulated time advances only while `run()`,
 * `runUntil()`, `settled()` or a node's `start()` or `stop()` is pending.
 *
 * @throws {SimulationError} `invalid-option`.
 */
export function createSimulation(options: SimulationOptions): Simulation {
  return new Simulation(options);
}
