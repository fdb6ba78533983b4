/** The backpressure state of one node or gate in a subtask. */
export class Flow {
  /**
   * Number of downstream conditions that block records: full buffers, paused operators, and inputs
   * that are aligning a barrier. Records sent while it is above 0 exceed the buffer limits.
   */
  blocked = 0;
}

/** A switch that blocks everything upstream of one point in a subtask. */
export class Backpressure {
  #isOn = false;
  readonly #upstream: Iterable<Flow>;

  constructor(upstream: Iterable<Flow>) {
    this.#upstream = upstream;
  }

  set(isOn: boolean): void {
    if (this.#isOn === isOn) return;
    this.#isOn = isOn;
    const change = isOn ? 1 : -1;
    for (const flow of this.#upstream) flow.blocked += change;
  }
}
