import type { Clock, Random, Timer } from "@quorate/runtime";
import { randomId } from "../core/random-id.ts";
import type { CoreInput } from "../driver/consensus-core.ts";
import { encodeLogCommand } from "../log-command.ts";
import type { ClusterGate } from "./cluster-gate.ts";

interface Parts {
  readonly engine: CoreInput;
  readonly gate: ClusterGate;
  readonly clock: Clock;
  readonly random: Random;
  readonly heartbeatMs: number;
  /** Same as `DrivenLog.withholdsClusterId`. */
  readonly isWithheld: () => boolean;
}

/**
 * Gives a cluster its ID: a leader that knows none proposes an `identify` entry, once per term.
 * That covers new clusters, and the data of releases that had no cluster IDs.
 */
export class ClusterIdProposer {
  readonly #parts: Parts;
  /** The term in which this node, as leader, has proposed an ID or is retrying to. */
  #term: number | undefined;
  #retry: Timer | undefined;

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  /** Call it after the core has processed input. */
  update(): void {
    const { engine, gate } = this.#parts;
    const { id, leader, term } = engine.core.server;
    if (gate.id !== undefined || leader !== id) return this.stop();
    if (this.#term === term) return;
    this.stop();
    this.#term = term;
    this.#propose();
  }

  stop(): void {
    this.#retry?.cancel();
    this.#retry = undefined;
    this.#term = undefined;
  }

  #propose(): void {
    const { engine, clock, random, heartbeatMs, isWithheld } = this.#parts;
    if (!isWithheld()) {
      const entry = encodeLogCommand({ kind: "identify", clusterId: randomId(random) });
      if (typeof engine.input((core) => core.propose(entry)) === "number") return;
    }
    this.#retry = clock.setTimer(heartbeatMs, () => this.#propose());
  }
}
