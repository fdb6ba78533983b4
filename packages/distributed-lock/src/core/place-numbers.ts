interface QueueNumbers {
  /** All numbers below this have been handed out. */
  next: number;
  readonly free: number[];
}

/**
 * Numbers the places that one session has in each queue. A session's only place in a queue gets
 * number 0, so its ID is the same each time. On etcd, that is the key that `etcdctl` would use.
 */
export class PlaceNumbers {
  readonly #queues = new Map<string, QueueNumbers>();
  #inUse = 0;
  #retired = 0;

  /** Number of places in use, not counting retired ones. */
  get inUse(): number {
    return this.#inUse;
  }

  /** Number of places that can never be reused, because a join for them may still be in flight. */
  get retired(): number {
    return this.#retired;
  }

  take(queue: string): number {
    const numbers = this.#queues.get(queue) ?? { next: 0, free: [] };
    this.#queues.set(queue, numbers);
    this.#inUse++;
    return numbers.free.pop() ?? numbers.next++;
  }

  /** Makes a number reusable. Its contender must be known to have left. */
  free(queue: string, number: number): void {
    const numbers = this.#queues.get(queue);
    if (!numbers) throw new Error(`place ${number} of queue ${queue} is not in use`);
    numbers.free.push(number);
    if (numbers.free.length === numbers.next) this.#queues.delete(queue);
    this.#inUse--;
  }

  /** Records that a place was left permanently. Its number is not handed out again. */
  retire(): void {
    this.#inUse--;
    this.#retired++;
  }
}
