import { type Clock, pick, type Random } from "@quorate/runtime";
import type { Transport } from "@quorate/transport";
import { decodePermits, permitsPrefix } from "../src/core/admission.ts";
import type {
  Admission,
  AdmissionRequest,
  Blockers,
  Departure,
  Contender,
  CoordinationStore,
  Guarantees,
  JoinRequest,
  ContenderKey,
  Renewal,
  ContenderStatus,
  StoreCall,
  StoreSession,
} from "../src/index.ts";
import { decode, encode, PROTOCOL, type Reply } from "./wire.ts";

/** A watch must eventually fire, so it is resent at this interval in case a message was lost. */
const RESEND_WATCH_MS = 700;

/**
 * The client of the modelled store, on a network that loses, delays and reorders messages. Each
 * request is sent once, so the outcome of one without a response is unknown.
 */
export class RemoteStore implements CoordinationStore {
  readonly guarantees: Guarantees = {
    fencing: true,
    fifo: true,
    quorum: true,
    clockDependent: false,
  };
  readonly #server: string;
  readonly #transport: Transport;
  readonly #clock: Clock;
  readonly #incarnation: string;
  readonly #pending = new Map<number, (result: unknown) => void>();
  #calls = 0;

  constructor(server: string, transport: Transport, clock: Clock, incarnation: string) {
    this.#server = server;
    this.#transport = transport;
    this.#clock = clock;
    this.#incarnation = incarnation;
    transport.onMessage(PROTOCOL, (_, bytes) => {
      const reply = decode(bytes) as Reply;
      if (reply.incarnation === incarnation) this.#pending.get(reply.id)?.(reply.result);
    });
  }

  openSession(ttlMs: number, call?: StoreCall): Promise<StoreSession> {
    return this.send(call, "openSession", ttlMs);
  }

  keepAlive(sessionId: string, call?: StoreCall): Promise<Renewal> {
    return this.send(call, "keepAlive", sessionId);
  }

  closeSession(sessionId: string, call?: StoreCall): Promise<void> {
    return this.send(call, "closeSession", sessionId);
  }

  join(request: JoinRequest, call?: StoreCall): Promise<ContenderStatus | "refused"> {
    return this.send(call, "join", request);
  }

  standing(
    place: ContenderKey,
    blockers: Blockers,
    call?: StoreCall,
  ): Promise<Pick<ContenderStatus, "ahead"> | "gone"> {
    return this.send(call, "standing", place, blockers);
  }

  leave(place: ContenderKey, token: bigint | undefined, call?: StoreCall): Promise<void> {
    return this.send(call, "leave", place, token ?? null);
  }

  contenders(queue: string, limit: number, call?: StoreCall): Promise<readonly Contender[]> {
    return this.send(call, "contenders", queue, limit);
  }

  async readRecord(queue: string, call?: StoreCall): Promise<string | undefined> {
    return (await this.send<string | null>(call, "readRecord", queue)) ?? undefined;
  }

  writeRecord(
    place: ContenderKey,
    token: bigint,
    record: string,
    call?: StoreCall,
  ): Promise<"written" | "gone"> {
    return this.send(call, "writeRecord", place, token, record);
  }

  whenGone(queue: string, ref: string, call?: StoreCall): Promise<void> {
    return this.#wait(call, "whenGone", queue, ref);
  }

  whenJoined(queue: string, call?: StoreCall): Promise<void> {
    return this.#wait(call, "whenJoined", queue);
  }

  protected send<T>(
    { signal }: StoreCall = {},
    method: string,
    ...values: readonly unknown[]
  ): Promise<T> {
    const id = ++this.#calls;
    return new Promise((resolve, reject) => {
      const abort = (): void => {
        this.#pending.delete(id);
        reject(signal!.reason as Error);
      };
      this.#pending.set(id, (result) => {
        this.#pending.delete(id);
        signal?.removeEventListener("abort", abort);
        resolve(result as T);
      });
      signal?.addEventListener("abort", abort, { once: true });
      const message = encode({ id, incarnation: this.#incarnation, method, values });
      this.#transport.send(this.#server, PROTOCOL, message);
    });
  }

  async #wait({ signal }: StoreCall = {}, method: string, ...values: string[]): Promise<void> {
    for (;;) {
      signal?.throwIfAborted();
      const attempt = new AbortController();
      const abort = (): void => attempt.abort(new Error("no response"));
      signal?.addEventListener("abort", abort, { once: true });
      const timer = this.#clock.setTimer(RESEND_WATCH_MS, abort);
      try {
        return await this.send({ signal: attempt.signal }, method, ...values);
      } catch {
        // Resend.
      } finally {
        timer.cancel();
        signal?.removeEventListener("abort", abort);
      }
    }
  }
}

/** Adds the optional methods, as the Redis store has them. */
class DecidingStore extends RemoteStore {
  override join(request: JoinRequest, call?: StoreCall): Promise<ContenderStatus | "refused"> {
    return this.send(call, "join", request, "decide");
  }

  override async contenders(
    queue: string,
    limit: number,
    call?: StoreCall,
    known?: readonly Contender[],
  ): Promise<readonly Contender[]> {
    if (!known) return super.contenders(queue, limit, call);
    const front = await super.contenders(queue, 2 * limit, call);
    const reduced = front.map((contender) => {
      const { permits } = decodePermits(contender.metadata);
      return { ...contender, metadata: permitsPrefix(permits, "") };
    });
    const start = front.findIndex(({ id }) => id === known[0]?.id);
    const isIntact = known.every(
      ({ id, ref }, at) => front[start + at]?.id === id && front[start + at]?.ref === ref,
    );
    return isIntact ? reduced.toSpliced(start, known.length, ...known) : reduced;
  }

  joinIfFree(
    request: AdmissionRequest,
    call?: StoreCall,
  ): Promise<readonly Admission[] | "busy" | "refused"> {
    return this.send(call, "joinIfFree", request);
  }

  joinAll(
    request: AdmissionRequest,
    call?: StoreCall,
  ): Promise<readonly Admission[] | "busy" | "refused"> {
    return this.send(call, "joinAll", request);
  }

  leaveAll(departures: readonly Departure[], call?: StoreCall): Promise<void> {
    return this.send(
      call,
      "leaveAll",
      ...departures.map(({ place, token }) => [place, token ?? null]),
    );
  }
}

/** Chooses the kind of store for all clients of a run. */
export function pickStore(random: Random): typeof RemoteStore {
  return pick(random.fork("store"), [RemoteStore, DecidingStore]);
}
