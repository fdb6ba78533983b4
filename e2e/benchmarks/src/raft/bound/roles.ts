import type { Socket } from "node:net";
import type { Outcome } from "@quorate/replication";
import { Counter } from "../../cluster/counter.ts";
import { commandsOf, encodeBatch, firstBatch, lastIndexOf } from "./batch.ts";
import { RingFile } from "./ring-file.ts";

/** An acknowledgement is the last durable index. */
const ACK_BYTES = 8;

type Caller = (outcome: Outcome) => void;

/** Stores and acknowledges the leader's batches, and applies them without waiting for a commit. */
export function follow(directory: string, leader: Socket): void {
  const machine = new Counter();
  const file = new RingFile(directory, (index) => {
    const ack = Buffer.allocUnsafe(ACK_BYTES);
    ack.writeDoubleLE(index);
    leader.write(ack);
  });
  consume(leader, (bytes) => {
    const batch = firstBatch(bytes);
    if (!batch) return 0;
    file.append(batch);
    machine.apply(commandsOf(batch, machine.applied + 1));
    return batch.length;
  });
}

/** Commits a batch once two of the three nodes have it on disk. */
export class FixedLeader {
  readonly #machine = new Counter();
  readonly #file: RingFile;
  readonly #followers: readonly Socket[];
  readonly #durable: [number, number, number] = [0, 0, 0];
  readonly #uncommitted: { readonly batch: Buffer; readonly callers: readonly Caller[] }[] = [];
  readonly #commands: Uint8Array[] = [];
  readonly #callers: Caller[] = [];
  #lastIndex = 0;

  constructor(directory: string, followers: readonly Socket[]) {
    this.#file = new RingFile(directory, (index) => this.#acknowledged(0, index));
    this.#followers = followers;
    for (const [at, follower] of followers.entries()) {
      consume(follower, (bytes) => {
        if (bytes.length < ACK_BYTES) return 0;
        this.#acknowledged(at + 1, bytes.readDoubleLE());
        return ACK_BYTES;
      });
    }
  }

  propose(command: Uint8Array): Promise<Outcome> {
    if (this.#commands.push(command) === 1) process.nextTick(() => this.#replicate());
    return new Promise((resolve) => void this.#callers.push(resolve));
  }

  #replicate(): void {
    this.#lastIndex += this.#commands.length;
    const batch = encodeBatch(this.#commands.splice(0), this.#lastIndex);
    this.#uncommitted.push({ batch, callers: this.#callers.splice(0) });
    for (const follower of this.#followers) follower.write(batch);
    this.#file.append(batch);
  }

  #acknowledged(node: number, index: number): void {
    this.#durable[node] = index;
    const [a, b, c] = this.#durable;
    const commitIndex = Math.max(Math.min(a, b), Math.min(a, c), Math.min(b, c));
    while (this.#machine.applied < commitIndex) {
      const { batch, callers } = this.#uncommitted.shift()!;
      const firstIndex = lastIndexOf(batch) - callers.length + 1;
      const results = this.#machine.apply(commandsOf(batch, firstIndex));
      for (let at = 0; at < callers.length; at++) {
        callers[at]!({ kind: "committed", index: firstIndex + at, result: results[at]! });
      }
    }
  }
}

/** `take` returns the number of bytes that it has used, or 0 to wait for more. */
function consume(socket: Socket, take: (bytes: Buffer) => number): void {
  let rest: Buffer = Buffer.alloc(0);
  // The processes are stopped in any order.
  socket.on("error", () => process.exit(1));
  socket.on("data", (chunk: Buffer) => {
    rest = rest.length > 0 ? Buffer.concat([rest, chunk]) : chunk;
    for (let used = take(rest); used > 0; used = take(rest)) rest = rest.subarray(used);
  });
}
