import type { Random } from "@quorate/runtime";
import type { NodeId, NodeState, Protocol, Replica, Sent } from "./replica.ts";

export type Status = "running" | "paused" | "crashed";

/** A node across its restarts. It records its inputs, from which it can build a copy of itself. */
export class Machine {
  status: Status = "running";
  readonly #protocol: Protocol<unknown>;
  readonly #id: NodeId;
  readonly #random: Random;
  readonly #start: (random: Random) => Replica<unknown>;
  readonly #history: ((copy: Machine) => void)[] = [];
  #replica: Replica<unknown>;
  #starts = 1;

  constructor(protocol: Protocol<unknown>, id: NodeId, random: Random) {
    this.#protocol = protocol;
    this.#id = id;
    this.#random = random;
    this.#start = protocol.install(id);
    this.#replica = this.#start(random.fork(id));
  }

  /** After a crash, this only shows what is on the disk. */
  state(): NodeState {
    return this.#replica.state();
  }

  input<Result>(give: (core: Replica<unknown>["core"]) => Result): Result {
    return this.#record((machine) => give(machine.#replica.core));
  }

  flush(): readonly Sent<unknown>[] {
    return this.#record((machine) => machine.#replica.flush());
  }

  restart(): void {
    const label = `${this.#id} ${++this.#starts}`;
    this.#record((machine) => (machine.#replica = machine.#start(this.#random.fork(label))));
  }

  /** Returns another core in the same state, on a disk of its own. */
  copyReplica(): Replica<unknown> {
    const copy = new Machine(this.#protocol, this.#id, this.#random);
    for (const event of this.#history) event(copy);
    return copy.#replica;
  }

  #record<Result>(event: (machine: Machine) => Result): Result {
    this.#history.push(event);
    return event(this);
  }
}
