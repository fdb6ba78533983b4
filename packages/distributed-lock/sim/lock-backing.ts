import type { NodeEnvironment, SwarmContext } from "@quorate/simulation";
import type { CoordinationStore } from "../src/index.ts";
import type { Queues, StoreObserver } from "./store-observer.ts";

/** The store of a simulation. The first machines are its servers, and the others use locks. */
export interface LockBacking {
  /** Number of server machines. */
  readonly servers: number;
  /** Each client picks one of these as its `requestTimeoutMs`. */
  readonly requestTimeoutsMs: readonly number[];
  readonly queues: Queues;
  /** Starts a server. */
  boot(environment: NodeEnvironment, observer: StoreObserver): Promise<object>;
  /** Creates a client, whose transport must be started. `incarnation` is unique for each boot. */
  connect(
    environment: NodeEnvironment,
    incarnation: string,
    observer: StoreObserver,
  ): CoordinationStore;
  leader?(): string | undefined;
  /** Formats a server's state for failure reports. */
  describe(program: object): string;
}

export type MakeBacking = (context: SwarmContext<object>) => LockBacking;
