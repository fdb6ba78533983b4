import type { Clock } from "@quorate/runtime";
import { Listeners } from "@quorate/runtime/internal";
import { type Outage, Outages } from "./core/outages.ts";
import type { EventLog } from "./event-log.ts";
import type { LeadsReport } from "../nodes/cluster-health.ts";
import type { ProcessEvent, SupervisedProcess } from "../supervisor/supervised-process.ts";

type Watched = Pick<SupervisedProcess, "id"> &
  Partial<Pick<SupervisedProcess, "onEvent" | "isRestarting" | "isStopped">>;

/** Records process failures, recoveries and failovers in an event log. */
export class OutageLog {
  readonly #events: Pick<EventLog, "add">;
  readonly #clock: Clock;
  readonly #outages = new Outages();
  readonly #watched = new WeakSet<Watched>();
  readonly #listeners = new Listeners<[id: string]>();
  #isStopped = false;

  constructor(events: Pick<EventLog, "add">, clock: Clock) {
    this.#events = events;
    this.#clock = clock;
  }

  /** Ongoing and recently finished outages, ordered by start time. */
  get outages(): readonly Outage[] {
    return this.#outages.all;
  }

  /** Subscribes to a process's events. Ignores a process that is already watched or has none. */
  watch(process: Watched): void {
    if (this.#watched.has(process)) return;
    this.#watched.add(process);
    process.onEvent?.((event) => this.#handleEvent(process, event));
  }

  /**
   * Records a failure that the supervisor has not reported. `cause` follows the name: "is paused".
   */
  failed(id: string, cause: string): void {
    if (this.#isStopped) return;
    const message = this.#outages.failed(id, cause, this.#clock.now());
    if (message === undefined) return;
    this.#events.add("warning", message);
    this.#listeners.emit(id);
  }

  /** Ends an outage that was recorded with `failed`. */
  returned(id: string): void {
    this.#record(this.#outages.returned(id, this.#clock.now(), true));
  }

  /** Subscribes to failures. The listener is called synchronously. */
  onOutage(listener: (id: string) => void): () => void {
    return this.#listeners.add(listener);
  }

  /** Stops recording, so that exits during shutdown are not reported as outages. */
  stop(): void {
    this.#isStopped = true;
  }

  #handleEvent({ id, isRestarting, isStopped }: Watched, event: ProcessEvent): void {
    const nowMs = this.#clock.now();
    if (event.kind === "up") this.#record(this.#outages.returned(id, nowMs, false));
    else if (event.kind === "ended" && isStopped) this.#record(`${id} was stopped`);
    else if (event.kind === "ended" && isRestarting) this.#record(`${id} is restarting`);
    else if (event.kind !== "reported") this.failed(id, causeOf(event));
    else if (isLeadsReport(event.report)) {
      this.#record(this.#outages.elected(event.report.leads, id, nowMs));
    }
  }

  #record(message: string | undefined): void {
    if (message !== undefined && !this.#isStopped) this.#events.add("info", message);
  }
}

function causeOf({ kind, reason }: ProcessEvent & { readonly reason: string }): string {
  if (kind === "halted") return `stays down: ${reason}`;
  if (kind === "silent") return `is not responding: ${reason}`;
  return reason.endsWith("SIGKILL") ? "was killed" : `exited: ${reason}`;
}

function isLeadsReport(report: unknown): report is LeadsReport {
  return typeof report === "object" && report !== null && "leads" in report;
}
