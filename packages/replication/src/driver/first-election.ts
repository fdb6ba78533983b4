import type { Admission } from "../identity/admission.ts";
import type { CoreInput } from "./consensus-core.ts";

/** A node that may have a leader listens for this many heartbeats before it campaigns. */
const LISTEN_HEARTBEATS = 2;

interface Parts {
  readonly engine: CoreInput;
  readonly admission: Pick<Admission, "isNewCluster" | "isTrusted"> | undefined;
  readonly heartbeatMs: number;
  /** The time between the turns of two voters. */
  readonly stepMs: number;
}

/** Lets a node that has just started campaign without waiting for an election timeout. */
export class FirstElection {
  readonly #parts: Parts;
  readonly #term: number;

  constructor(parts: Parts) {
    this.#parts = parts;
    this.#term = parts.engine.core.server.term;
  }

  /**
   * Schedules this node's turn, counted from now. Call it at the start and whenever another voter
   * appears, so that the voters count from the same moment.
   */
  schedule(): void {
    const { engine, admission, heartbeatMs, stepMs } = this.#parts;
    const { term, leader } = engine.core.server;
    if (term !== this.#term || leader !== undefined) return;
    const isNewCluster = admission?.isNewCluster ?? false;
    // Empty nodes may have been wiped. The voter that knows this has a whole timeout to say so.
    if (!isNewCluster && admission?.isTrusted === false) return;
    const listenMs = isNewCluster ? 0 : LISTEN_HEARTBEATS * heartbeatMs;
    engine.input((core) => core.campaignInTurn?.(listenMs, stepMs));
  }
}
