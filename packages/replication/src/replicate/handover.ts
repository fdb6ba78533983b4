import { type Clock, pause } from "@quorate/runtime";
import type { Transport, Unsubscribe } from "@quorate/transport";
import type { ReconfigurableNode } from "../driver/reconfigurable-log.ts";
import type { Checkpoints } from "./checkpoints.ts";
import type { Readiness } from "./readiness.ts";
import type { Replica } from "./replica.ts";
import { STALLED_TRANSFER_MS, type StateSender } from "./state-sender.ts";
import { REQUEST_TIMEOUT_MS, type StateSync } from "./state-sync.ts";

interface Parts {
  readonly log: ReconfigurableNode<Replica>;
  readonly transport: Transport;
  readonly readiness: Readiness;
  readonly clock: Clock;
  readonly checkpoints: Checkpoints;
  readonly sender: StateSender;
  readonly sync: StateSync;
  /** The longest delay that leaves a waiting call enough time to finish. */
  readonly maxDelayMs: number;
}

/** The request is a log index as text. The response is the `STATE` at that index or later. */
const PROTOCOL = "quorate.replicate/handover";
const STATE = { outOfSync: 0, trusted: 1, unknown: 2 };

/**
 * Makes a stopping node leave the running members with a trusted state and no open transfer. While
 * their code differs, this node may be the only one in sync, and must then send its state first.
 */
export class Handover {
  readonly stop: Unsubscribe;
  readonly #parts: Parts;

  constructor(parts: Parts) {
    this.#parts = parts;
    this.stop = parts.transport.onRequest(PROTOCOL, async (_from, request) =>
      Uint8Array.of(await this.#stateAt(Number(Buffer.from(request).toString()))),
    );
  }

  /** Never rejects, because the node must stop even if its log fails. */
  async run(): Promise<void> {
    const { log, readiness, checkpoints, sender, sync, clock, maxDelayMs } = this.#parts;
    if (readiness.isStopped || log.status().leader === undefined) return;
    const deadlineMs = clock.now() + Math.min(maxDelayMs, STALLED_TRANSFER_MS / 2);
    const waitFor = (work: Promise<void>, untilMs: number): Promise<void> =>
      pause(clock, Math.max(0, untilMs - clock.now()), [], Promise.allSettled([work]));
    const mayBeNeeded = checkpoints.mayCodeDiffer || sync.wasAskedForRepair;
    if (mayBeNeeded && readiness.isReadable)
      await waitFor(this.#offerState(deadlineMs), deadlineMs);
    await waitFor(sender.close(deadlineMs), deadlineMs + REQUEST_TIMEOUT_MS);
  }

  async #offerState(deadlineMs: number): Promise<void> {
    const { log, readiness, checkpoints, sender, sync, clock } = this.#parts;
    // A later checkpoint of this node could put the others out of sync again.
    await checkpoints.close(deadlineMs);
    const stalledMs = (deadlineMs - clock.now()) / 2;
    const isFree = (): boolean => !sender.isSending && !log.machine.transfer;
    while (clock.now() < deadlineMs && readiness.isReadable && (await this.#isStateNeeded())) {
      if (isFree()) return sync.sendTrustedState(false);
      // The transfer of a sender that has crashed would outlast the deadline.
      if (!sender.isSending) await sender.abortIfAbandoned(stalledMs);
      await readiness.until(isFree, Math.min(deadlineMs, clock.now() + stalledMs / 4));
    }
  }

  /** Whether a member is out of sync and none is trusted. The first trusted one ends the wait. */
  #isStateNeeded(): Promise<boolean> {
    const { log, transport } = this.#parts;
    const { nodeId, voters, learners } = log.status();
    const others = [...voters, ...learners].filter((node) => node !== nodeId);
    const request = Buffer.from(String(log.machine.index));
    return new Promise((resolve) => {
      let isNeeded = false;
      const responses = others.map(async (node) => {
        const [state] = await transport.request(node, PROTOCOL, request, {
          timeoutMs: REQUEST_TIMEOUT_MS,
        });
        if (state === STATE.trusted) resolve(false);
        isNeeded ||= state === STATE.outOfSync;
      });
      void Promise.allSettled(responses).then(() => resolve(isNeeded));
    });
  }

  async #stateAt(index: number): Promise<number> {
    const { log, readiness, clock } = this.#parts;
    const replica = log.machine;
    const isDecided = (): boolean => replica.index >= index || readiness.isStopping;
    await readiness.until(isDecided, clock.now() + REQUEST_TIMEOUT_MS / 2);
    if (readiness.isStopping) return STATE.unknown;
    if (replica.divergence) return STATE.outOfSync;
    return replica.index >= index && replica.isTrusted ? STATE.trusted : STATE.unknown;
  }
}
