import { type Clock, systemClock, type Timer } from "@quorate/runtime";
import { StoreState } from "../core/store-state.ts";
import type {
  Admission,
  AdmissionRequest,
  Blockers,
  Contender,
  CoordinationStore,
  JoinRequest,
  ContenderKey,
  Renewal,
  ContenderStatus,
  StoreCall,
  StoreSession,
} from "../store/coordination-store.ts";
import type { Guarantees } from "../store/guarantees.ts";
import { WaitingList } from "./waiting-list.ts";

/** Dependencies of `createMemoryStore` that tests can replace. */
export interface MemoryStoreDependencies {
  /** @default systemClock */
  readonly clock?: Clock;
}

/** Drives a `StoreState` with a clock, and wakes the calls that wait for its changes. */
export class MemoryStore implements CoordinationStore {
  readonly guarantees: Guarantees = {
    fencing: true,
    fifo: true,
    quorum: false,
    clockDependent: false,
  };
  readonly #clock: Clock;
  readonly #state: StoreState;
  readonly #gone = new WaitingList();
  readonly #joined = new WaitingList();
  #timer: Timer | undefined;
  #timerAtMs = Infinity;

  constructor({ clock = systemClock }: MemoryStoreDependencies) {
    this.#clock = clock;
    this.#state = new StoreState();
  }

  async openSession(ttlMs: number): Promise<StoreSession> {
    return this.#run((nowMs) => this.#state.openSession(ttlMs, nowMs));
  }

  async keepAlive(sessionId: string): Promise<Renewal> {
    return this.#run((nowMs) => this.#state.keepAlive(sessionId, nowMs));
  }

  async closeSession(sessionId: string): Promise<void> {
    this.#run(() => this.#state.closeSession(sessionId));
  }

  async join(request: JoinRequest): Promise<ContenderStatus | "refused"> {
    return this.#run((nowMs) => this.#state.join(request, nowMs));
  }

  async joinIfFree(request: AdmissionRequest): Promise<readonly Admission[] | "busy" | "refused"> {
    return this.#run((nowMs) => this.#state.joinIfFree(request, nowMs));
  }

  async standing(
    place: ContenderKey,
    blockers: Blockers,
  ): Promise<Pick<ContenderStatus, "ahead"> | "gone"> {
    return this.#run((nowMs) => this.#state.standing(place, blockers, nowMs));
  }

  async leave(place: ContenderKey, token: bigint | undefined): Promise<void> {
    this.#run(() => this.#state.leave(place, token));
  }

  async contenders(queue: string, limit: number): Promise<readonly Contender[]> {
    return this.#run((nowMs) => this.#state.contenders(queue, limit, nowMs));
  }

  async whenGone(queue: string, ref: string, call?: StoreCall): Promise<void> {
    const isQueued = this.#run(() => this.#state.has(queue, ref));
    if (isQueued) await this.#gone.wait(`${queue}\0${ref}`, call);
  }

  async whenJoined(queue: string, call?: StoreCall): Promise<void> {
    const isEmpty = this.#run(() => this.#state.isEmpty(queue));
    if (isEmpty) await this.#joined.wait(queue, call);
  }

  async readRecord(queue: string): Promise<string | undefined> {
    return this.#state.readRecord(queue);
  }

  async writeRecord(
    place: ContenderKey,
    token: bigint,
    record: string,
  ): Promise<"written" | "gone"> {
    return this.#run((nowMs) => this.#state.writeRecord(place, token, record, nowMs));
  }

  #run<R>(operate: (nowMs: number) => R): R {
    const nowMs = this.#clock.now();
    this.#state.expire(nowMs);
    const result = operate(nowMs);
    this.#publishChanges();
    return result;
  }

  #publishChanges(): void {
    for (const change of this.#state.takeChanges()) {
      if (change.kind === "joined") this.#joined.wake(change.queue);
      else this.#gone.wake(`${change.queue}\0${change.ref}`);
    }
    this.#setTimer();
    this.#timer?.setKeepsAlive?.(this.#state.hasContenders);
  }

  /** Expires sessions between calls. */
  #setTimer(): void {
    const atMs = this.#state.nextDeadlineMs;
    if (atMs >= this.#timerAtMs && atMs < Infinity) return;
    this.#timer?.cancel();
    this.#timerAtMs = atMs;
    if (atMs === Infinity) return;
    this.#timer = this.#clock.setTimer(Math.max(0, atMs - this.#clock.now()), () => {
      this.#timerAtMs = Infinity;
      this.#state.expire(this.#clock.now());
      this.#publishChanges();
    });
  }
}
