import { renewed } from "@quorate/runtime/internal";
import { outsideTraces } from "@quorate/runtime/tracing/internal";
import type { Transport, Unsubscribe } from "@quorate/transport";
import { ByteReader } from "../../core/byte-reader.ts";
import { ByteWriter } from "../../core/byte-writer.ts";
import { ReplicationError } from "../../replication-error.ts";
import type { CoreInput, Ready } from "../consensus-core.ts";
import type { Counters } from "../counters.ts";
import type { ReadLease } from "./read-lease.ts";

const NOTHING = new Uint8Array(0);

/** Called with the index that a read must see, or undefined if no leader could be confirmed. */
export type ReadIndexListener = (index: number | undefined, leaseMs?: number) => void;

/**
 * Obtains read indices: from the core if this node is the leader, and otherwise from the leader.
 * Also responds to such requests from followers.
 */
export class ReadIndexService {
  readonly #engine: CoreInput;
  readonly #transport: Transport;
  readonly #protocol: string;
  readonly #counters: Counters;
  readonly #timeoutMs: number;
  readonly #lease: ReadLease | undefined;
  readonly #unsubscribe: Unsubscribe;
  /** Listeners that wait for the core, by read ID. */
  #waiting = new Map<number, ReadIndexListener>();
  /** The requests in flight to other nodes. */
  readonly #forwarded = new Set<{ readonly to: string; readonly listener: ReadIndexListener }>();
  #lastId = 0;

  /** `timeoutMs` limits a request to the leader. `lease` is given if leader leases are enabled. */
  constructor(
    engine: CoreInput,
    transport: Transport,
    protocol: string,
    counters: Counters,
    timeoutMs: number,
    lease?: ReadLease,
  ) {
    this.#engine = engine;
    this.#transport = transport;
    this.#protocol = protocol;
    this.#counters = counters;
    this.#timeoutMs = timeoutMs;
    this.#lease = lease;
    this.#unsubscribe = transport.onRequest(protocol, () => this.#respond());
  }

  /** Returns false if no leader is known. Otherwise `listener` is called exactly once. */
  ask(listener: ReadIndexListener): boolean {
    const { leader, id } = this.#engine.core.server;
    if (leader === undefined) return false;
    this.#counters.reads++;
    if (leader === id) this.#askCore(listener);
    else outsideTraces(() => this.#forward(leader, listener));
    return true;
  }

  /** Notifies the listeners of the reads that the core has confirmed or abandoned. */
  settle({
    reads,
    abandonedReads,
  }: Pick<Ready<unknown, unknown>, "reads" | "abandonedReads">): void {
    for (const { id, index, leaseMs } of reads) this.#notify(id, index, leaseMs);
    for (const id of abandonedReads) this.#notify(id, undefined);
  }

  /** Fails the requests to former leaders, so that their reads are retried. */
  leaderChanged(leader: string): void {
    for (const request of this.#forwarded) {
      if (request.to === leader) continue;
      this.#forwarded.delete(request);
      request.listener(undefined);
    }
  }

  stop(): void {
    this.#unsubscribe();
    for (const id of Array.from(this.#waiting.keys())) this.#notify(id, undefined);
  }

  #askCore(listener: ReadIndexListener): void {
    const { leader, id: self, term, commitIndex } = this.#engine.core.server;
    const lease = leader === self ? this.#lease : undefined;
    if (lease?.holds(term)) return listener(commitIndex);
    const asked = lease?.ask(term);
    const id = ++this.#lastId;
    this.#waiting = renewed(this.#waiting, id).set(id, (index, leaseMs) => {
      if (asked && leaseMs) lease?.confirmed(asked, leaseMs);
      listener(index);
    });
    if (!this.#engine.input((core) => core.read(id))) this.#notify(id, undefined);
  }

  #notify(id: number, index: number | undefined, leaseMs?: number): void {
    const listener = this.#waiting.get(id);
    this.#waiting.delete(id);
    listener?.(index, leaseMs);
  }

  #forward(to: string, listener: ReadIndexListener): void {
    const request = { to, listener };
    this.#forwarded.add(request);
    void this.#askLeader(to).then((index) => {
      if (this.#forwarded.delete(request)) listener(index);
    });
  }

  async #askLeader(leader: string): Promise<number | undefined> {
    const options = { timeoutMs: this.#timeoutMs };
    try {
      const answer = await this.#transport.request(leader, this.#protocol, NOTHING, options);
      return new ByteReader(answer).number();
    } catch {
      // The read retries until its deadline. The leader may be gone, so restart the election timer
      // if the group is quiescent.
      this.#engine.input((core) => core.wake?.());
      return undefined;
    }
  }

  #respond(): Promise<Uint8Array> {
    return new Promise((resolve, reject) => {
      this.#askCore((index) => {
        if (index !== undefined) resolve(new ByteWriter(8).number(index).finish());
        else reject(new ReplicationError("unavailable", "this node is not the leader"));
      });
    });
  }
}
