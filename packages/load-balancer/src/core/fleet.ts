import { type Endpoint, weightAsCandidate } from "../endpoint.ts";

const INITIAL_CAPACITY = 16;

/**
 * Stores endpoints in parallel arrays indexed by slot, so that scans read memory sequentially and
 * picks allocate nothing. A slot is reused only after its endpoint's last request has finished. The
 * typed arrays are replaced when they grow, so do not retain them between calls.
 */
export class Fleet {
  readonly endpoints: (Endpoint | undefined)[] = [];
  /** The effective weight: `weightAsCandidate` reduced by slow start, or 0 for a free slot. */
  weight: Float64Array = new Float64Array(INITIAL_CAPACITY);
  inFlight: Int32Array = new Int32Array(INITIAL_CAPACITY);
  /** The requests in flight whose response has started, such as WebSockets and event streams. */
  streams: Int32Array = new Int32Array(INITIAL_CAPACITY);
  readonly #free: number[] = [];
  readonly #byId = new Map<string, number>();

  /** Number of requests in flight, including those on removed endpoints. */
  totalInFlight = 0;
  totalStreams = 0;

  /** One more than the highest slot that was ever used. */
  get slotLimit(): number {
    return this.endpoints.length;
  }

  /** Returns -1 if the ID is unknown or its endpoint was removed. */
  slotOf(id: string): number {
    return this.#byId.get(id) ?? -1;
  }

  add(endpoint: Endpoint): number {
    const slot = this.#free.pop() ?? this.endpoints.length;
    if (slot >= this.weight.length) this.#grow();
    this.endpoints[slot] = endpoint;
    this.weight[slot] = weightAsCandidate(endpoint);
    this.inFlight[slot] = 0;
    this.#byId.set(endpoint.id, slot);
    return slot;
  }

  begin(slot: number): void {
    this.inFlight[slot] = (this.inFlight[slot] as number) + 1;
    this.totalInFlight++;
  }

  end(slot: number): void {
    this.inFlight[slot] = (this.inFlight[slot] as number) - 1;
    this.totalInFlight--;
  }

  /** @param change 1 when a response starts, and -1 before its request ends. */
  countStream(slot: number, change: 1 | -1): void {
    this.streams[slot] = (this.streams[slot] as number) + change;
    this.totalStreams += change;
  }

  /** Releases the ID, which can then be added to another slot while this one drains. */
  unregister(slot: number): void {
    this.#byId.delete((this.endpoints[slot] as Endpoint).id);
  }

  /** Frees a slot that is unregistered and has no requests in flight. */
  free(slot: number): void {
    this.endpoints[slot] = undefined;
    this.weight[slot] = 0;
    this.#free.push(slot);
  }

  #grow(): void {
    const capacity = this.weight.length * 2;
    const weight = new Float64Array(capacity);
    const inFlight = new Int32Array(capacity);
    const streams = new Int32Array(capacity);
    weight.set(this.weight);
    inFlight.set(this.inFlight);
    streams.set(this.streams);
    this.weight = weight;
    this.inFlight = inFlight;
    this.streams = streams;
  }
}
