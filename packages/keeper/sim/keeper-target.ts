// Runs whole nodes, without sockets. The clients check their sessions' guarantees. This file checks
// that a session lasts as long as its client may trust it, and that a node gives up in time.
import { type Consensus, type Member, startMember } from "@quorate/replication/member";
import { type Clock, pause, pick } from "@quorate/runtime";
import {
  type NodeEnvironment,
  type SimulatedNode,
  type SimulationTarget,
  type SwarmContext,
  type SwarmRun,
  swarmTarget,
} from "@quorate/simulation";
import { addressOf, withAddresses } from "@quorate/test-kit/address-transport";
import assert from "node:assert/strict";
import { KeeperMachine } from "../src/core/keeper-machine.ts";
import { KeeperServer } from "../src/server/keeper-server.ts";
import { checkInvariants } from "./invariants.ts";
import { type Link, type LinkListener, SimulatedClient, TIMEOUT_MS } from "./simulated-client.ts";

interface Pod {
  readonly clock: Clock;
  /** Undefined while the node is starting. */
  server?: KeeperServer;
  member?: Member<KeeperMachine>;
}

const CLIENTS = 3;
const LATENCY_MS = 5;
const TICK_MS = 100;
/** Half the session timeout, and a margin. */
const MAX_SILENT_TICKS = (TIMEOUT_MS / 2 + 1_000) / TICK_MS;

class KeeperRun implements SwarmRun<Pod> {
  readonly #context: SwarmContext<Pod>;
  readonly #consensus: Consensus;
  readonly #clients: SimulatedClient[] = [];
  readonly #ended = new Set<number>();
  /** The nodes that have been part of the ensemble. */
  readonly #admitted = new Set<string>();

  constructor(context: SwarmContext<Pod>, consensus: Consensus) {
    this.#context = context;
    this.#consensus = consensus;
  }

  async boot(environment: NodeEnvironment): Promise<Pod> {
    const pod: Pod = { clock: environment.clock };
    this.#start(pod, environment).catch((error: unknown) => this.#context.world.fail(error));
    return pod;
  }

  async startUsers(): Promise<void> {
    const context = this.#context;
    const { world, random } = context;
    const shared = {
      clock: world.clock,
      random,
      connect: (listener: LinkListener) => this.#connect(listener),
      hasEnded: (session: number) => this.#ended.has(session),
      cover: (name: string) => context.cover(name),
      onOperation: () => void context.operations++,
      isFinishing: () => context.core !== undefined,
    };
    const run = async (at: number): Promise<void> => {
      const client = new SimulatedClient(shared, `/c${at}`, `/c${(at + 1) % CLIENTS}`);
      this.#clients.push(client);
      for (;;) {
        // A rare long pause lets the session come close to its expiry, or pass it.
        const isPaused = !context.core && random.next() < 0.03;
        await pause(world.clock, random.next() * (isPaused ? 1.5 * TIMEOUT_MS : 400));
        client.step();
      }
    };
    await Promise.all(Array.from({ length: CLIENTS }, (_, at) => run(at)));
  }

  check(): void {
    for (const { name, instance } of this.#context.running()) {
      if (instance?.member?.health().isCaughtUp) this.#admitted.add(name);
      if (instance?.server) checkInvariants(instance.server.state);
    }
  }

  leader(): string | undefined {
    const isLeader = ({ instance }: SimulatedNode<Pod>): boolean =>
      instance?.member?.log.status().role === "leader";
    return this.#context.running().find(isLeader)?.name;
  }

  describe({ member, server }: Pod): string {
    return member
      ? `${JSON.stringify(server?.metrics())} ${member.explain().join("; ")}`
      : "starting";
  }

  /** Every client is served again, and only their current sessions are left. */
  isSettled(core: readonly SimulatedNode<Pod>[]): boolean {
    // A node that has never voted needs all its peers to start.
    const isPartial = core.length < this.#context.nodes.length;
    if (isPartial && core.some(({ name }) => !this.#admitted.has(name))) return true;
    for (const node of this.#context.nodes) if (!core.includes(node) && node.instance) node.kill();
    const nowMs = this.#context.world.clock.now();
    const current = new Set(this.#clients.map(({ session }) => session));
    const hasOnlyCurrent = ({ instance }: SimulatedNode<Pod>): boolean => {
      const sessions = [...(instance?.server?.state.sessions.keys() ?? [])];
      return sessions.length === CLIENTS && sessions.every((id) => current.has(id));
    };
    return (
      this.#clients.every(({ lastContactMs }) => nowMs - lastContactMs < 1_000) &&
      core.every(hasOnlyCurrent)
    );
  }

  checkEnd(): void {}

  async #start(
    pod: Pod,
    { name, clock, random, fileSystem, transport }: NodeEnvironment,
  ): Promise<void> {
    const { swarm, world } = this.#context;
    const settings = {
      minSessionTimeoutMs: TIMEOUT_MS,
      maxSessionTimeoutMs: TIMEOUT_MS,
      containerIntervalMs: 1_000,
      maxRequestBytes: 1_024 * 1_024,
      onClientError: () => {},
      onSessionExpired: () => {},
    };
    const secret = (length: number): Buffer =>
      Buffer.from(Array.from({ length }, () => 256 * random.next()));
    let server: KeeperServer | undefined;
    pod.member = await startMember(
      {
        directory: "/data",
        listen: addressOf(name),
        peers: swarm.names.map(addressOf),
        log: { snapshotAfterBytes: 8_000, catchUpEntries: 10 },
      },
      {
        consensus: this.#consensus,
        machine: this.#checkedMachine(),
        clock,
        random,
        fileSystem,
        createTransport: () => withAddresses(transport),
        beforeStart: (log, own) =>
          void (server = new KeeperServer(log, own, settings, { clock, random, secret })),
        beforeStop: () => server?.stop(),
      },
    );
    pod.member.onError((error) => world.fail(error));
    pod.server = server!;
  }

  /** Checks the state after each entry, and each session's end when the first node applies it. */
  #checkedMachine(): KeeperMachine {
    const { world } = this.#context;
    const machine = new KeeperMachine();
    const apply = machine.apply.bind(machine);
    machine.apply = (entries) =>
      entries.flatMap((entry) => {
        const before = [...machine.state.sessions.keys()];
        const { zxid } = machine.state;
        const results = apply([entry]);
        try {
          checkInvariants(machine.state);
          assert(machine.state.zxid >= zxid, "the state's zxid went backwards");
        } catch (error) {
          world.fail(error);
        }
        for (const id of before) {
          if (machine.state.sessions.has(id) || this.#ended.has(id)) continue;
          this.#ended.add(id);
          const lastContactMs =
            this.#clients.find(({ session }) => session === id)?.lastContactMs ?? -Infinity;
          if (world.clock.now() - lastContactMs < (2 * TIMEOUT_MS) / 3 - 2 * LATENCY_MS)
            world.fail(new Error("a session expired while its client could trust it"));
        }
        return results;
      });
    return machine;
  }

  /** Bytes reach a node through its own clock, so a paused or dead node does not get them. */
  #connect(listener: LinkListener): Link | undefined {
    const { world, random, nodes } = this.#context;
    const { server, clock } = pick(random, nodes).instance ?? {};
    if (!server || !clock) return undefined;
    let isOpen = true;
    let silentTicks = 0;
    const toClient = (deliver: () => void): void => {
      world.clock.setTimer(LATENCY_MS, () => isOpen && deliver());
    };
    const close = (): void => toClient(() => listener.onClose());
    const connection = server.accept({
      writableLength: 0,
      write(bytes) {
        silentTicks = 0;
        toClient(() => listener.onBytes(Buffer.from(bytes)));
      },
      destroySoon: close,
      destroy: close,
      pause() {},
      resume() {},
    });
    const tick = (): void => {
      silentTicks = listener.isWaiting() ? silentTicks + 1 : 0;
      assert(!isOpen || silentTicks < MAX_SILENT_TICKS, "a node neither responds nor disconnects");
      if (isOpen) clock.setTimer(TICK_MS, tick);
    };
    clock.setTimer(TICK_MS, tick);
    const sent: Buffer[] = [];
    return {
      send(bytes) {
        sent.push(bytes);
        clock.setTimer(LATENCY_MS, () => connection.receive(sent.shift()!));
      },
      close() {
        isOpen = false;
        // Sometimes the node does not learn that its client has gone.
        if (random.next() < 0.7) clock.setTimer(2 * LATENCY_MS, () => connection.close());
      },
    };
  }
}

export function keeperTarget(name: string, consensus: Consensus): SimulationTarget {
  return swarmTarget<Pod>({
    name,
    clusterSizes: [3],
    durationMs: 20_000,
    coverage: ["events", "expiries", "resumed sessions"],
    faults: ["crash", "kill", "pause", "partition", "clog", "slow", "disconnect", "leader-cut-off"],
    unreliableMessages: true,
    begin: (context) => new KeeperRun(context, consensus),
  });
}
