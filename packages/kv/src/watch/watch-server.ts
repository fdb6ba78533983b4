import type { ReplicatedLog } from "@quorate/replication";
import type { TransportStream } from "@quorate/transport";
import type { KvStateMachine } from "../kv-state-machine.ts";
import { WatchConnection, type WatchConnectionOptions } from "./watch-connection.ts";
import type { WatchHub } from "./watch-hub.ts";

/** Serves watches, with one stream per client. */
export class WatchServer {
  readonly #log: ReplicatedLog<KvStateMachine>;
  readonly #hub: WatchHub;
  readonly #options: WatchConnectionOptions;
  readonly #connections = new Set<WatchConnection>();

  constructor(log: ReplicatedLog<KvStateMachine>, hub: WatchHub, options: WatchConnectionOptions) {
    this.#log = log;
    this.#hub = hub;
    this.#options = options;
  }

  /** Resolves when the stream has closed. The transport limits the number of streams. */
  async serve(stream: TransportStream): Promise<void> {
    const connection = new WatchConnection(stream, this.#log, this.#hub, this.#options);
    this.#connections.add(connection);
    await connection.run();
    this.#connections.delete(connection);
  }

  /** Closes all streams. Their clients resume on other nodes. */
  stop(): void {
    for (const connection of this.#connections) connection.end("this node stopped serving");
  }
}
