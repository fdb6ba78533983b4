/**
 * Simulates the stored history of `replicate()`. Readers on nodes and clients resume at random
 * positions, and an operator reads and restores earlier states. Depending on the seed, a migration is
 * rolled out, the window is short, and all disks are lost.
 */
import { deepStrictEqual, ok } from "node:assert/strict";
import { ReplicationError } from "@quorate/replication";
import type { Consensus } from "@quorate/replication/member";
import {
  connect,
  type Replicated,
  type ReplicatedClient,
  subscribe,
} from "@quorate/replication/replicate";
import { callOperation, replicateWith } from "@quorate/replication/replicate/internal";
import { pause, pick } from "@quorate/runtime";
import { MemoryFileSystem } from "@quorate/runtime/testing";
import {
  type NodeEnvironment,
  type SimulatedNode,
  type SimulationTarget,
  type SwarmContext,
  type SwarmRun,
  swarmTarget,
} from "@quorate/simulation";
import { type Transport, TransportError } from "@quorate/transport";
import { skipPreallocation } from "../skip-preallocation.ts";
import {
  type AccountChange,
  ACCOUNTS,
  type Accounts,
  accounts,
  type Booking,
  bookingOf,
  checkStates,
  checkStretch,
  type Sums,
  TOPIC,
} from "./accounts.ts";
import { addressOf, withAddresses } from "./address-transport.ts";
import { mount, TO } from "./mount.ts";
import { withWallTime } from "./with-wall-time.ts";

type Node = Replicated<Accounts>;
type Source = Node | ReplicatedClient<Accounts>;

interface Instance {
  readonly node: Node;
  readonly version: number;
}

const CLIENTS = ["c1", "c2"];
const DURATION_MS = 12_000;
const SHORT_WINDOW_MS = 3_000;

class HistoryRun implements SwarmRun<Instance> {
  readonly #context: SwarmContext<Instance>;
  readonly #consensus: Consensus;
  readonly #location = new MemoryFileSystem();
  readonly #plan: Record<
    "migrates" | "hasBackups" | "losesDisks" | "expires" | "restores" | "pads",
    boolean
  >;
  /** What each iteration of `changes` has yielded. */
  readonly #stretches: { readonly after: string; readonly seen: AccountChange[] }[] = [];
  /** The IDs that each listener has had between two gaps. */
  readonly #heard: number[][] = [];
  readonly #acknowledged = new Map<number, { readonly sums: Sums; readonly disks: number }>();
  #version = 1;
  /** Counts the losses of all disks. */
  #disks = 0;
  #lastId = 0;
  #finishedClients = 0;

  constructor(context: SwarmContext<Instance>, consensus: Consensus) {
    const chance = (share: number): boolean => context.random.next() < share;
    const hasBackups = chance(0.7);
    this.#context = context;
    this.#consensus = consensus;
    this.#plan = {
      migrates: chance(0.4),
      hasBackups,
      losesDisks: hasBackups && chance(0.5),
      expires: chance(0.2),
      restores: chance(0.6),
      pads: chance(0.03),
    };
  }

  async boot(environment: NodeEnvironment): Promise<Instance> {
    const { name, clock, random, fileSystem, transport } = environment;
    const { world, swarm } = this.#context;
    const { hasBackups, expires } = this.#plan;
    const version = this.#version;
    skipPreallocation(fileSystem);
    const node = (await replicateWith(
      this.#consensus,
      {
        ...accounts,
        version,
        directory: `/data-${this.#disks}`,
        listen: addressOf(name),
        peers: swarm.names.map(addressOf),
        log: { snapshotAfterBytes: pick(random, [2_000, 1e6]), catchUpEntries: 5 },
        timeoutMs: 4_000,
        serveClients: true,
        history: expires ? { keepMs: SHORT_WINDOW_MS } : true,
        ...(hasBackups && { backups: { to: TO } }),
      },
      {
        clock: withWallTime(clock, () => 1e12 + world.clock.now()),
        random,
        fileSystem: mount(fileSystem, this.#location),
        createTransport: () => withAddresses(transport),
      },
    )) as unknown as Node;
    node.onError((error) => world.fail(error));
    this.#follow(node, environment).catch((error: unknown) => world.fail(error));
    return { node, version };
  }

  /** Starts the clients, and then deploys and loses the disks. */
  async startUsers(): Promise<never> {
    const { world, random, nodes, nemesis } = this.#context;
    for (const name of CLIENTS) {
      const use = (environment: NodeEnvironment): void =>
        void this.#use(environment).catch((error: unknown) => world.fail(error));
      void world.node(name, use).start();
    }
    const [deployAtMs, lossAtMs] = [0, 0].map(() => DURATION_MS * (0.3 + 0.5 * random.next()));
    for (const startMs = world.clock.now(); ;) {
      await world.sleep(300);
      const passedMs = world.clock.now() - startMs;
      const isBackedUp = (await this.#location.list(TO).catch(() => [])).some((name) =>
        name.endsWith(".backup"),
      );
      if (
        this.#plan.losesDisks &&
        passedMs >= lossAtMs! &&
        isBackedUp &&
        this.#disks === 0 &&
        !this.#context.core
      ) {
        this.#disks++;
        for (const node of nodes) {
          node.kill();
          world.clock.setTimer(500, () => nemesis.boot(node));
        }
      }
      if (this.#plan.migrates && passedMs >= deployAtMs!) this.#version = 2;
      const old = this.#context.running().find(({ instance }) => instance!.version < this.#version);
      if (old) this.#context.replace(old.name, ({ version }) => version === 1);
    }
  }

  check(): void {}

  leader(): string | undefined {
    return this.#context.running().find(({ instance }) => instance!.node.status().isLeader)?.name;
  }

  describe({ node }: Instance): string {
    return `${JSON.stringify(node.status())} ${node.explain().join("; ")}`;
  }

  isSettled(): boolean {
    const { world, nemesis, nodes } = this.#context;
    // The history may be only on a node outside the core.
    world.network.heal();
    world.network.calm([...CLIENTS, ...nodes.map(({ name }) => name)]);
    nemesis.heal(nodes);
    return (
      this.#finishedClients === CLIENTS.length &&
      nodes.every(({ instance }) => {
        if (instance?.version !== (this.#plan.migrates ? 2 : 1)) return false;
        const { isReady, timers, backupLagMs, problems } = instance.node.metrics();
        return isReady && timers + backupLagMs + problems === 0;
      })
    );
  }

  async checkEnd(core: readonly SimulatedNode<Instance>[]): Promise<void> {
    const { node } = pick(this.#context.random, core).instance!;
    const lastId = 7 * this.#lastId + 1;
    await node.actions.book("acme", lastId, "");
    const all = await this.#readAll(node, lastId);
    const isComplete = all[0]!.kind === "created";
    ok(isComplete || this.#mayLackHistory, "the start of the history is missing");
    checkStates(all);
    for (const { after, seen } of this.#stretches) checkStretch(all, after, seen);
    for (const { seen } of this.#stretches) checkStates(seen);
    const bookings = all.flatMap((change) => bookingOf(change) ?? []);
    const byId = Map.groupBy(bookings, ({ id }) => id);
    for (const [id, { sums, disks }] of this.#acknowledged) {
      if (byId.has(id) || (isComplete && disks === this.#disks))
        deepStrictEqual(
          byId.get(id)?.map(({ after }) => after),
          [sums],
          `the call ${id}`,
        );
    }
    const ids = `,${bookings.map(({ id }) => id).join()},`;
    for (const heard of isComplete && this.#disks === 0 ? this.#heard : [])
      ok(
        heard.length === 0 || ids.includes(`,${heard.join()},`),
        `a listener has heard ${heard.join()}`,
      );
    for (const { kind } of all)
      if (kind === "migrated" || kind === "restored") this.#context.cover(kind);
    this.#context.cover("lost disks", this.#disks);
  }

  /** The location lacks what its leader had not yet copied from the others. */
  get #mayLackHistory(): boolean {
    return this.#plan.expires || this.#disks > 0;
  }

  async #readAll(node: Node, lastId: number): Promise<AccountChange[]> {
    const all: AccountChange[] = [];
    try {
      for await (const change of node.changes()) {
        all.push(change);
        if (bookingOf(change)?.id === lastId) break;
      }
      return all;
    } catch (error) {
      this.#tolerate(error);
      return this.#readAll(node, lastId);
    }
  }

  #tolerate(error: unknown): undefined {
    const { code } = error as { code?: string };
    if (code === "history-missing") {
      ok(this.#mayLackHistory, error as Error);
      this.#context.cover("missing history");
    } else if (code === "invalid-option" || code === "failed") throw error;
    else if (!(error instanceof ReplicationError || error instanceof TransportError))
      ok(
        ["RangeError", "OperatorError", "AbortError"].includes((error as Error).name),
        error as Error,
      );
  }

  #anySeen({ random }: NodeEnvironment): AccountChange | undefined {
    const seen = this.#stretches.filter((stretch) => stretch.seen.length > 0);
    return seen.length > 0 ? pick(random, pick(random, seen).seen) : undefined;
  }

  /** Listens, and reads stretches of the feed until the faults end. */
  async #follow(source: Source, environment: NodeEnvironment): Promise<void> {
    const { clock, random } = environment;
    const { world } = this.#context;
    let heard: number[] = [];
    let last: Booking | undefined;
    (source as Node).onChange(
      (event) => {
        if (event.kind === "gap") this.#heard.push((heard = []));
        else if (event.action === "book") heard.push(event.args[1]);
      },
      { eachAction: true },
    );
    subscribe(source as Node, TOPIC, (update) => {
      const booking = update.kind === "event" ? update.event : undefined;
      if (booking && last && JSON.stringify(booking.before) !== JSON.stringify(last.after))
        world.fail(new Error(`a subscriber has missed an event before ${booking.id}`));
      last = booking;
    });
    for (
      let own: string | undefined;
      !this.#context.core;
      await pause(clock, 1_500 * random.next())
    ) {
      const after = pick(random, [own, own, this.#anySeen(environment)?.position, "now"]);
      const seen: AccountChange[] = [];
      const length = pick(random, [1, 10, 100]);
      const stop = new AbortController();
      const timer = clock.setTimer(3_000, () => stop.abort());
      try {
        for await (const change of source.changes({ after, signal: stop.signal })) {
          if (seen.length === 0)
            this.#stretches.push({
              after: after === undefined || after === "now" ? change.position : after,
              seen,
            });
          seen.push(change);
          own = change.position;
          if (seen.length === length) break;
        }
      } catch (error) {
        this.#tolerate(error);
      }
      timer.cancel();
      this.#context.cover("stretches", Math.min(1, seen.length));
    }
  }

  async #operate(transport: Transport, environment: NodeEnvironment): Promise<void> {
    const { clock, random } = environment;
    const context = this.#context;
    while (!context.core) {
      await pause(clock, 1_500 * random.next());
      const change = this.#anySeen(environment);
      const booking = change && bookingOf(change);
      if (!booking) continue;
      const moment = { position: change.position, isBefore: random.next() < 0.3 };
      const node = addressOf(pick(random, context.swarm.names));
      const stop = new AbortController();
      const timer = clock.setTimer(6_000, () => stop.abort());
      const options = { signal: stop.signal };
      try {
        const { value } = await callOperation(
          transport,
          node,
          "getAt",
          { moment, path: ["sums"], limit: 10 },
          options,
        );
        deepStrictEqual(
          value,
          booking[moment.isBefore ? "before" : "after"],
          JSON.stringify(moment),
        );
        context.cover("earlier states");
        const path = pick(random, [[], ["sums", pick(random, ACCOUNTS)]]);
        if (this.#plan.restores && !context.core && random.next() < 0.4)
          await callOperation(
            transport,
            node,
            "restoreAt",
            { moment: { position: change.position }, path },
            options,
          );
      } catch (error) {
        this.#tolerate(error);
      }
      timer.cancel();
    }
  }

  async #use(environment: NodeEnvironment): Promise<void> {
    const { clock, random, transport } = environment;
    const context = this.#context;
    const tolerate = (error: unknown): undefined => this.#tolerate(error);
    // A failed `connect()` stops its transport, which this client needs for the next attempt.
    const addressed = { ...withAddresses(transport), start: async () => {}, stop: async () => {} };
    await transport.start();
    const options = { nodes: context.swarm.names.map(addressOf), timeoutMs: 4_000 };
    const attempt = () =>
      connect<Accounts>(options, { clock, random, createTransport: () => addressed }).catch(
        tolerate,
      );
    let client = await attempt();
    while (!client) client = await attempt();
    const pending: Promise<unknown>[] = [
      this.#follow(client, environment),
      this.#operate(addressed, environment),
    ];
    for (const work of pending) work.catch((error: unknown) => context.world.fail(error));
    while (!context.core) {
      if (random.next() < 0.7) await pause(clock, 300 * random.next());
      const [account, id, disks] = [pick(random, ACCOUNTS), ++this.#lastId, this.#disks];
      const padding = this.#plan.pads && random.next() < 0.2 ? "x".repeat(300_000) : "";
      const call =
        random.next() < 0.1
          ? client.actions.bookLater(account, id)
          : client.actions
              .book(account, id, padding)
              .then((sums) => this.#acknowledged.set(id, { sums, disks }));
      pending.push(call.then(() => context.operations++, tolerate));
    }
    await Promise.all(pending);
    this.#finishedClients++;
  }
}

export function historyTarget(name: string, consensus: Consensus): SimulationTarget {
  return swarmTarget<Instance>({
    name,
    coverage: [
      "stretches",
      "earlier states",
      "restored",
      "migrated",
      "lost disks",
      "missing history",
    ],
    clusterSizes: [3, 3, 3, 5],
    durationMs: DURATION_MS,
    faults: ["crash", "kill", "pause", "partition", "clog", "slow", "leader-cut-off"],
    unreliableMessages: true,
    begin: (context) => new HistoryRun(context, consensus),
  });
}
