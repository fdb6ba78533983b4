import type { StateMachine } from "@quorate/replication";
import type { ConsensusNode } from "@quorate/replication/driver";
import { type Clock, type FileSystem, type Random, seededRandom } from "@quorate/runtime";
import { MemoryFileSystem, VirtualClock } from "@quorate/runtime/testing";
import { createMemoryNetwork, type MemoryNetwork, type Transport } from "@quorate/transport";

const VOTERS = ["a", "b", "c"];

interface Stoppable {
  stop(): unknown;
}

interface NodeDependencies {
  readonly transport: Transport;
  readonly clock: Clock;
  readonly random: Random;
}

/** The exports of `@quorate/kv` and `@quorate/raft` that the cluster is built from. */
export interface KvClusterPackages<Machine extends StateMachine, Client, Hub, Storage> {
  readonly kv: {
    readonly KvStateMachine: new () => Machine;
    /** Pass these two internal classes to observe them. By default, `serveKv` creates its own. */
    readonly LeaseKeeper?: new (
      log: ConsensusNode<Machine>,
      machine: Machine,
      dependencies: { readonly clock: Clock },
    ) => Stoppable;
    readonly WatchHub?: new (machine: Machine) => Hub;
    serveKv(
      log: ConsensusNode<Machine>,
      transport: Transport,
      options: object,
      dependencies: object,
    ): () => void;
    createKvClient(options: object, dependencies: NodeDependencies): Client;
  };
  readonly raft: {
    readonly WalStorage: new (
      options: { directory: string; nodeId: string; voters: string[] },
      disk: FileSystem,
    ) => Storage;
    createRaftNode(
      options: object,
      dependencies: NodeDependencies & { readonly machine: Machine; readonly storage: Storage },
    ): ConsensusNode<Machine>;
  };
}

interface Member<Machine extends StateMachine, Hub> {
  readonly transport: Transport;
  readonly node: ConsensusNode<Machine>;
  readonly machine: Machine;
  readonly disk: MemoryFileSystem;
  readonly watches: Hub | undefined;
  readonly unserve: () => void;
}

/** A key-value store on three Raft nodes, with a virtual clock and in-memory network and disks. */
export class KvCluster<
  Machine extends StateMachine,
  Client extends Stoppable,
  Hub extends Stoppable,
  Storage,
> {
  readonly clock: VirtualClock;
  readonly members: Map<string, Member<Machine, Hub>> = new Map();
  readonly #packages: KvClusterPackages<Machine, Client, Hub, Storage>;
  readonly #network: MemoryNetwork;
  readonly #clientTransport: Transport;
  #client: Client | undefined;
  #boots = 0;

  /** @param clock Pass the same clock to clusters that run in the same test. */
  constructor(
    packages: KvClusterPackages<Machine, Client, Hub, Storage>,
    clock: VirtualClock = new VirtualClock(),
  ) {
    this.#packages = packages;
    this.clock = clock;
    this.#network = createMemoryNetwork({}, { clock, random: seededRandom("net") });
    this.#clientTransport = this.#network.transport("client");
  }

  /** Starts all nodes, and returns a client created with `options`. */
  async start(options: object = {}): Promise<Client> {
    for (const name of VOTERS) await this.boot(name);
    const transport = this.#clientTransport;
    await transport.start();
    const random = seededRandom("client");
    const dependencies = { transport, clock: this.clock, random };
    this.#client = this.#packages.kv.createKvClient({ nodes: VOTERS, ...options }, dependencies);
    return this.#client;
  }

  async stop(): Promise<void> {
    await this.#client?.stop();
    for (const { node, unserve, transport } of this.members.values()) {
      unserve();
      await node.stop();
      await transport.stop();
    }
    await this.#clientTransport.stop();
  }

  /** Partitions the client from every node, in both directions. */
  cutOffClient(): void {
    for (const name of VOTERS) this.#network.partition(name, "client");
  }

  /** Removes all partitions. */
  heal(): void {
    this.#network.heal();
  }

  cutOff(name: string, from: readonly string[]): void {
    for (const other of from) this.#network.partition(name, other);
  }

  /** Advances the clock until `promise` settles, and returns its result. */
  settled<T>(promise: Promise<T>): Promise<T> {
    return this.clock.until(promise, 20_000);
  }

  /** Starts a node, by default on its previous disk. */
  async boot(
    name: string,
    disk: MemoryFileSystem = this.members.get(name)?.disk ?? new MemoryFileSystem(),
  ): Promise<void> {
    const { kv, raft } = this.#packages;
    const before = this.members.get(name);
    const transport = before?.transport ?? this.#network.transport(name);
    if (before) this.#network.heal();
    else await transport.start();
    const machine = new kv.KvStateMachine();
    const directory = `/${name}`;
    const options = { voters: VOTERS, directory, electionTimeoutMs: 200, heartbeatMs: 20 };
    const storage = new raft.WalStorage({ directory, nodeId: name, voters: VOTERS }, disk);
    const random = seededRandom(`boot ${this.#boots++}`);
    const node = raft.createRaftNode(
      { ...options, snapshotAfterBytes: 20_000, catchUpEntries: 10 },
      { transport, machine, storage, clock: this.clock, random },
    );
    const leases = kv.LeaseKeeper && new kv.LeaseKeeper(node, machine, { clock: this.clock });
    const watches = kv.WatchHub && new kv.WatchHub(machine);
    const end = kv.serveKv(node, transport, {}, { clock: this.clock, leases, watches });
    const unserve = (): void => {
      leases?.stop();
      watches?.stop();
      end();
    };
    await node.start();
    this.members.set(name, { transport, node, machine, disk, watches, unserve });
  }

  /** Simulates a power failure: isolates and stops the node, and drops its unsynced writes. */
  async crash(name: string): Promise<void> {
    const { node, disk, unserve } = this.members.get(name)!;
    for (const other of [...VOTERS, "client"]) {
      if (other !== name) this.#network.partition(name, other);
    }
    unserve();
    await node.stop();
    disk.crash();
  }

  get leader(): string | undefined {
    return [...this.members].find(([, { node }]) => node.status().role === "leader")?.[0];
  }

  async until(holds: () => boolean): Promise<void> {
    for (let step = 0; !holds(); step++) {
      if (step > 10_000) throw new Error(`timed out waiting for ${String(holds)}`);
      await this.clock.advance(5);
    }
  }
}
