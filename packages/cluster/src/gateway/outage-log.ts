import { type Clock, Listeners } from "@quorate/runtime";
import { type Outage, Outages } from "./core/outages.ts";
import type { EventLog } from "./event-log.ts";
import type { ProcessEvent, SupervisedProcess } from "../supervisor/supervised-process.ts";

/** What a process reports (`Supervisor.report`) when it is elected to lead a group of replicas. */
export interface LeadsReport {
  readonly leads: string;
}

type Watched = Pick<SupervisedProcess, "id"> & Partial<Pick<SupervisedProcess, "onEvent">>;

/** Writes to an event log which processes fail and return, and who takes over what they led. */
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

  /** Those that last, and the last ones that are over, in the order in which they began. */
  get outages(): readonly Outage[] {
    return this.#outages.all;
  }

  /** Has no effect for one that is watched already, or tells nothing. */
  watch(process: Watched): void {
    if (this.#watched.has(process)) return;
    this.#watched.add(process);
    process.onEvent?.((event) => this.#heard(process.id, event));
  }

  /** For what no supervisor notices, or not at once. `cause` follows the name: "is paused". */
  failed(id: string, cause: string): void {
    if (this.#isStopped) return;
    const news = this.#outages.failed(id, cause, this.#clock.now());
    if (news === undefined) return;
    this.#events.add("warning", news);
    this.#listeners.emit(id);
  }

  /** The process that had failed so takes part again. */
  returned(id: string): void {
    this.#tell(this.#outages.returned(id, this.#clock.now(), true));
  }

  /** Told of each process that fails, at once. */
  onOutage(listener: (id: string) => void): () => void {
    return this.#listeners.add(listener);
  }

  /** From now on processes end because they should. */
  stop(): void {
    this.#isStopped = true;
  }

  #heard(id: string, event: ProcessEvent): void {
    const nowMs = this.#clock.now();
    if (event.kind === "up") this.#tell(this.#outages.returned(id, nowMs, false));
    else if (event.kind !== "reported") this.failed(id, causeOf(event));
    else if (isLeadsReport(event.report)) {
      this.#tell(this.#outages.elected(event.report.leads, id, nowMs));
    }
  }

  #tell(news: string | undefined): void {
    if (news !== undefined && !this.#isStopped) this.#events.add("info", news);
  }
}

function causeOf({ kind, reason }: ProcessEvent & { readonly reason: string }): string {
  if (kind === "halted") return `stays down: ${reason}`;
  if (kind === "silent") return `does not answer: ${reason}`;
  return reason.endsWith("ended by SIGKILL") ? "was killed" : `ended: ${reason}`;
}

function isLeadsReport(report: unknown): report is LeadsReport {
  return typeof report === "object" && report !== null && "leads" in report;
}
