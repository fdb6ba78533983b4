import type { Clock } from "@quorate/runtime";
import type { Transport, Unsubscribe } from "@quorate/transport";
import { wasNotSent } from "@quorate/transport/internal";
import type { ReconfigurableNode } from "../../driver/reconfigurable-log.ts";
import type { Program } from "../definition/definition.ts";
import { type Batch, decodeEntry } from "../entries/entry.ts";
import type { Readiness } from "../readiness/readiness.ts";
import type { Replica } from "../replica/replica.ts";
import type { Attempt, Runner, RunOutcome } from "../rounds/runner.ts";
import { Submission } from "../rounds/submission.ts";
import { TIMER_COMMANDS } from "../timers/timer-control.ts";

interface Parts {
  readonly program: Program;
  readonly log: ReconfigurableNode<Replica>;
  readonly transport: Transport;
  readonly runner: Runner;
  readonly readiness: Readiness;
  readonly clock: Clock;
}

/** The request is an `ATTEMPT` as a byte, and a batch. The response is an index into `OUTCOMES`. */
const PROTOCOL = "quorate.replicate/run";
const ATTEMPT = { first: 0, mayBeSlow: 1, repeat: 2 };
const OUTCOMES: readonly RunOutcome[] = ["applied", "refused", "declined", "unknown"];
/** After the leader has declined one of its batches, a node runs its own for this long. */
const DECLINED_MS = 1_000;

/**
 * Sends batches to the leader, so that rounds do not overtake each other. If the leader cannot run
 * one, for example because it has another version or lacks an action, this node does.
 */
export class BatchRouter {
  readonly #parts: Parts;
  readonly #subscriptions: Unsubscribe[];
  /** The open requests, and the nodes that they went to. */
  readonly #requests = new Map<AbortController, string>();
  #declinedUntilMs = -Infinity;

  constructor(parts: Parts) {
    const { transport, log, readiness } = parts;
    this.#parts = parts;
    this.#subscriptions = [
      transport.onRequest(PROTOCOL, async (from, request, signal) =>
        Uint8Array.of(OUTCOMES.indexOf(await this.#serve(from, request, signal))),
      ),
      log.onLeader((leader) => {
        // A leader that was replaced may be frozen, and then never responds.
        for (const [request, node] of this.#requests)
          if (leader && leader !== node) request.abort();
        readiness.notify();
      }),
    ];
  }

  stop(): void {
    for (const unsubscribe of this.#subscriptions) unsubscribe();
    for (const request of this.#requests.keys()) request.abort();
  }

  /** Makes one attempt. `applied` means that this node's replica has applied the batch. */
  async submit(submission: Submission, attempt: Attempt): Promise<RunOutcome> {
    const { log, runner, readiness, clock } = this.#parts;
    const { signal, mayBeSlow } = attempt;
    const deadlineMs = clock.now() + attempt.timeoutMs;
    const rest = (): Attempt => ({ timeoutMs: deadlineMs - clock.now(), signal, mayBeSlow });
    const hasLeader = (): boolean => log.status().leader !== undefined;
    if (!hasLeader()) await readiness.until(hasLeader, deadlineMs, signal);
    const { role, leader } = log.status();
    if (leader === undefined || readiness.isStopped) return "refused";
    const isDeclined = submission.runs !== undefined && clock.now() < this.#declinedUntilMs;
    if (role === "leader" || isDeclined) return runner.run(submission, rest());
    const outcome = await this.#forward(leader, submission, rest());
    if (outcome === "unsent") return "refused";
    if (outcome === "declined") this.#declinedUntilMs = clock.now() + DECLINED_MS;
    if (outcome === "refused" || outcome === "declined") return runner.run(submission, rest());
    const { caller, sequence } = submission;
    const isApplied = (): boolean => log.machine.lastSequenceOf(caller) >= sequence;
    if (outcome === "applied") await readiness.until(isApplied, deadlineMs, signal);
    return isApplied() ? "applied" : "unknown";
  }

  async #forward(
    leader: string,
    { bytes, isRepeat }: Submission,
    { timeoutMs, signal, mayBeSlow }: Attempt,
  ): Promise<RunOutcome | "unsent"> {
    const request = new AbortController();
    const abort = (): void => request.abort();
    this.#requests.set(request, leader);
    signal?.addEventListener("abort", abort);
    try {
      const kind = mayBeSlow ? "mayBeSlow" : isRepeat ? "repeat" : "first";
      const message = Buffer.concat([Uint8Array.of(ATTEMPT[kind]), bytes]);
      const options = { timeoutMs: Math.max(1, timeoutMs), signal: request.signal };
      const [index] = await this.#parts.transport.request(leader, PROTOCOL, message, options);
      return OUTCOMES[index!] ?? "unknown";
    } catch (error) {
      return wasNotSent(error) ? "unsent" : "unknown";
    } finally {
      this.#requests.delete(request);
      signal?.removeEventListener("abort", abort);
    }
  }

  async #serve(from: string, request: Uint8Array, signal: AbortSignal): Promise<RunOutcome> {
    const { program, log, runner, readiness } = this.#parts;
    if (readiness.isStopping) return "refused";
    const { role, voters, learners } = log.status();
    if (role !== "leader" || !(voters.includes(from) || learners.includes(from))) return "refused";
    const bytes = request.subarray(1);
    const batch = decodeEntry(bytes) as Batch;
    const isKnown = batch.calls.every(
      ([name]) => program.actions.has(name) || TIMER_COMMANDS.has(name),
    );
    if (batch.version !== program.version || !isKnown) return "refused";
    const attempt = { timeoutMs: Infinity, signal, mayBeSlow: request[0] === ATTEMPT.mayBeSlow };
    const isRepeat = request[0] !== ATTEMPT.first;
    return runner.run(new Submission(batch, { bytes, isRepeat }), attempt);
  }
}
