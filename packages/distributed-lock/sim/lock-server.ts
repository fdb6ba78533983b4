import type { Clock } from "@quorate/runtime";
import type { NodeEnvironment } from "@quorate/simulation";
import type { Transport } from "@quorate/transport";
import { NO_BLOCKERS } from "../src/core/admission.ts";
import type { StoreState } from "../src/core/store-state.ts";
import type { AdmissionRequest, Blockers, JoinRequest, ContenderKey } from "../src/index.ts";
import { checkStoreInvariants } from "./store-invariants.ts";
import type { StoreObserver } from "./store-observer.ts";
import { type Call, decode, encode, PROTOCOL, READ_ONLY } from "./wire.ts";

/** Interval between checks for expired sessions. */
const EXPIRE_EVERY_MS = 50;

/** The state that survives a crash, as a replicated store's state survives a failover. */
export interface Durable {
  /** A failover that loses writes replaces it. */
  state: StoreState;
  /** The calls that have been executed, so that a duplicated message is ignored. */
  readonly done: Set<string>;
  readonly observe: StoreObserver;
  /** Fails the run. */
  readonly fail: (error: unknown) => void;
  /** The simulator's clock, which has no skew. */
  readonly worldMs: () => number;
  /** Whether to reply `READ_ONLY` to this call instead of executing it. */
  readonly isReadOnly?: (call: Call) => boolean;
}

interface Waiter {
  readonly from: string;
  readonly call: Call;
}

/** The server of the modelled store. After a crash, a new one continues with the same state. */
export class LockServer {
  readonly clock: Clock;
  readonly #transport: Transport;
  readonly #durable: Durable;
  /** Pending watches, keyed by their target and then by call. */
  readonly #waiting = new Map<string, Map<string, Waiter>>();

  constructor({ clock, transport }: NodeEnvironment, durable: Durable) {
    this.clock = clock;
    this.#transport = transport;
    this.#durable = durable;
    durable.state.failOver(clock.now());
    transport.onMessage(PROTOCOL, (from, bytes) => this.#handle(from, decode(bytes) as Call));
    this.#expireSoon();
  }

  #expireSoon(): void {
    this.clock.setTimer(EXPIRE_EVERY_MS, () => {
      this.#durable.state.expire(this.clock.now());
      this.#changed();
      this.#expireSoon();
    });
  }

  #handle(from: string, call: Call): void {
    const { done, state, observe } = this.#durable;
    const key = `${call.incarnation}/${call.id}`;
    if (done.has(key)) return;
    done.add(key);
    if (this.#durable.isReadOnly?.(call)) return this.#reply({ from, call }, READ_ONLY);
    state.expire(this.clock.now());
    this.#changed();
    if (call.method === "whenGone" || call.method === "whenJoined") return this.#wait(from, call);
    const leave = (values: unknown): Call => ({
      ...call,
      method: "leave",
      values: values as unknown[],
    });
    let result: unknown;
    for (const step of call.method === "leaveAll" ? call.values.map(leave) : [call]) {
      result = this.#run(step) ?? null;
      observe.called(from, step, result, this.#durable.worldMs());
    }
    this.#changed();
    this.#reply({ from, call }, result);
  }

  #run({ method, values }: Call): unknown {
    const { state } = this.#durable;
    const nowMs = this.clock.now();
    const [first, second] = values;
    switch (method) {
      case "openSession":
        return state.openSession(first as number, nowMs);
      case "keepAlive":
        return state.keepAlive(first as string, nowMs);
      case "closeSession":
        return state.closeSession(first as string);
      case "join":
        return this.#join(first as JoinRequest, second === "decide", nowMs);
      case "joinIfFree":
        return state.joinIfFree(first as AdmissionRequest, nowMs);
      case "joinAll":
        return this.#joinAll(first as AdmissionRequest, nowMs);
      case "standing":
        return state.standing(first as ContenderKey, second as Blockers, nowMs);
      case "leave":
        return state.leave(first as ContenderKey, (second as bigint | null) ?? undefined);
      case "contenders":
        return state.contenders(first as string, second as number, nowMs);
      case "readRecord":
        return state.readRecord(first as string);
      case "writeRecord":
        return state.writeRecord(
          first as ContenderKey,
          second as bigint,
          values[2] as string,
          nowMs,
        );
      default:
        throw new Error(`unknown method ${method}`);
    }
  }

  #join(request: JoinRequest, decides: boolean, nowMs: number): unknown {
    const { state } = this.#durable;
    const { metadata, totalPermits } = request;
    const joined = state.join(request, nowMs);
    if (joined === "refused" || !decides || totalPermits === undefined) return joined;
    const admitted = state.joinIfFree({ places: [request], metadata, totalPermits }, nowMs);
    return typeof admitted === "string" ? joined : { ...joined, ...admitted[0] };
  }

  #joinAll(request: AdmissionRequest, nowMs: number): unknown {
    const { state } = this.#durable;
    const { places, metadata } = request;
    const result = state.joinIfFree(request, nowMs);
    if (result === "busy") state.join({ ...places[0]!, metadata, blockers: NO_BLOCKERS }, nowMs);
    return result;
  }

  #wait(from: string, call: Call): void {
    const { state } = this.#durable;
    const [queue, ref] = call.values as [string, string | undefined];
    const hasHappened = ref === undefined ? !state.isEmpty(queue) : !state.has(queue, ref);
    if (hasHappened) return this.#reply({ from, call }, null);
    const key = ref === undefined ? queue : `${queue}\0${ref}`;
    const waiting = this.#waiting.get(key) ?? new Map<string, Waiter>();
    this.#waiting.set(key, waiting.set(`${from}/${call.id}`, { from, call }));
  }

  #changed(): void {
    const { state, observe, fail } = this.#durable;
    try {
      checkStoreInvariants(state);
    } catch (error) {
      fail(error);
    }
    for (const change of state.takeChanges()) {
      const key = change.kind === "joined" ? change.queue : `${change.queue}\0${change.ref}`;
      const waiting = this.#waiting.get(key);
      this.#waiting.delete(key);
      const notified = [...(waiting?.values() ?? [])];
      if (change.kind === "gone") {
        observe.notified(change.queue, change.ref, [...new Set(notified.map(({ from }) => from))]);
      }
      for (const waiter of notified) this.#reply(waiter, null);
    }
    observe.changed();
  }

  #reply({ from, call }: Waiter, result: unknown): void {
    this.#transport.send(
      from,
      PROTOCOL,
      encode({ id: call.id, incarnation: call.incarnation, result }),
    );
  }
}
