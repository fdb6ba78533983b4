import { LocalLog, type ReplicationStatus } from "@quorate/replication";
import { seededRandom } from "@quorate/runtime";
import { VirtualClock } from "@quorate/runtime/testing";
import { createMemoryNetwork, type MemoryNetwork, type Transport } from "@quorate/transport";
import {
  type Command,
  createKvClient,
  encodeCommand,
  type ExtendedKvClient,
  type KvClientOptions,
  type KvServer,
  KvStateMachine,
  serveKv,
} from "../src/index.ts";
import { WatchHub } from "../src/watch/watch-hub.ts";

/** The parts of a log's status that make up the store's identity. */
export interface Identity {
  clusterId: string | undefined;
  term: number;
}

class IdentifiedLog extends LocalLog<KvStateMachine> {
  identity: Identity = { clusterId: undefined, term: 1 };

  override status(): ReplicationStatus {
    return { ...super.status(), ...this.identity };
  }
}

/** A single-node store on a virtual clock, which a test can replace with another store. */
export class ReplaceableStore {
  readonly clock: VirtualClock = new VirtualClock();
  readonly network: MemoryNetwork = createMemoryNetwork({}, { clock: this.clock });
  readonly transport: Transport = this.network.transport("node");
  log!: IdentifiedLog;
  hub!: WatchHub;
  server: KvServer | undefined;
  readonly #clients: { client: ExtendedKvClient; transport: Transport }[] = [];

  static async start(): Promise<ReplaceableStore> {
    const store = new ReplaceableStore();
    await store.transport.start();
    store.replace({ clusterId: "first" });
    return store;
  }

  /** Serves a new, empty store. Each watch message has one event, to exercise fragments. */
  replace(identity: Partial<Identity>): void {
    const { clock } = this;
    this.server?.();
    this.log = new IdentifiedLog(new KvStateMachine(), { nodeId: "node" }, { clock });
    Object.assign(this.log.identity, identity);
    this.hub = new WatchHub(this.log.machine);
    const dependencies = { clock, watches: this.hub };
    this.server = serveKv(this.log, this.transport, { watchMessageBytes: 1 }, dependencies);
  }

  /** Applies commands synchronously, without a client. */
  apply(...commands: readonly Command[]): void {
    for (const command of commands) void this.log.propose(encodeCommand(command));
  }

  /** Every client gets the same seed, as careless callers would do. */
  async client(options: Partial<KvClientOptions> = {}): Promise<ExtendedKvClient> {
    const transport = this.network.transport(`client${this.#clients.length}`);
    await transport.start();
    const dependencies = { transport, clock: this.clock, random: seededRandom("client") };
    const client = createKvClient({ nodes: ["node"], ...options }, dependencies);
    this.#clients.push({ client, transport });
    return client;
  }

  settled<T>(promise: Promise<T>): Promise<T> {
    return this.clock.until(promise, 60_000);
  }

  async stop(): Promise<void> {
    for (const { client, transport } of this.#clients) {
      await this.settled(client.stop());
      await transport.stop();
    }
    this.server?.();
    await this.transport.stop();
  }
}
