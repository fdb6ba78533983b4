import type { NodeEnvironment, SwarmContext } from "@quorate/simulation";
import { StoreState } from "../src/core/store-state.ts";
import type { CoordinationStore } from "../src/index.ts";
import type { LockBacking } from "./lock-backing.ts";
import type { Queues, StoreObserver } from "./store-observer.ts";
import { LockServer } from "./lock-server.ts";
import { pickStore, type RemoteStore } from "./remote-store.ts";

/** The reference store on one machine. Its state survives crashes, as if a replica took over. */
export class ModelledBacking implements LockBacking {
  readonly servers = 1;
  readonly requestTimeoutsMs: readonly number[] = [120, 250, 800];
  readonly queues: Queues;
  readonly #Store: typeof RemoteStore;
  readonly #state = new StoreState();
  readonly #done = new Set<string>();
  readonly #context: SwarmContext<object>;

  constructor(context: SwarmContext<object>) {
    this.#context = context;
    this.#Store = pickStore(context.world.random);
    this.queues = {
      names: () => this.#state.queues(),
      contenders: (queue) => this.#state.contenders(queue, Infinity, -Infinity),
    };
  }

  async boot(environment: NodeEnvironment, observe: StoreObserver): Promise<object> {
    this.#context.cover("failovers");
    const worldMs = (): number => this.#context.world.clock.now();
    const fail = (error: unknown): void => this.#context.world.fail(error);
    const durable = { state: this.#state, done: this.#done, observe, fail, worldMs };
    return new LockServer(environment, durable);
  }

  connect({ transport, clock }: NodeEnvironment, incarnation: string): CoordinationStore {
    return new this.#Store(this.#context.nodes[0]!.name, transport, clock, incarnation);
  }

  describe(): string {
    return this.queues
      .names()
      .map((queue) => {
        const refs = this.queues.contenders(queue).map(({ ref }) => ref);
        return `${queue}: ${refs.slice(0, 20).join(", ")}`;
      })
      .join("; ");
  }
}
