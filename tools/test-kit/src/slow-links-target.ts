/**
 * Simulates calls that take up to four election timeouts to cross a link. Depending on the seed, the
 * leader, the followers or a client make them, and the leader is killed or frozen while they are in
 * transit. Some runs transfer a large state instead, or sustain a load while one member or all are slow.
 * A run limits the leader changes, the traffic and the time until the cluster serves.
 */
import type { Consensus } from "@quorate/replication/member";
import { connect, type Replicated } from "@quorate/replication/replicate";
import { replicateWith } from "@quorate/replication/replicate/internal";
import { pick } from "@quorate/runtime";
import {
  createSimulation,
  type NodeEnvironment,
  type SimulatedNode,
  type Simulation,
  type SimulationTarget,
  type TargetFailure,
} from "@quorate/simulation";
import { createMemoryNetwork, type Transport, TransportError } from "@quorate/transport";
import { addressOf, withAddresses } from "./replicate/address-transport.ts";
import { skipPreallocation } from "./skip-preallocation.ts";

const SCENARIOS = [
  "calls on the leader",
  "calls on the followers",
  "other protocol",
  "killed leader",
  "frozen leader",
  "follower behind",
  "stopped group",
  "client of the leader",
  "client of a follower",
  "client of an isolated node",
  "state transfer",
  "state transfer that slows down",
  "frame that stops",
  "frame beyond the limit",
  "saturated links",
  "client of a muted follower",
  "slow links from the leader",
  "slow links to the leader",
  "slow leader",
  "slow follower",
  "sustained load",
] as const;
type Scenario = (typeof SCENARIOS)[number];

const BYTES_PER_SECOND = 100_000;
/** The default `electionTimeoutMs`. */
const TIMEOUT_MS = 1_000;
/** The simulated network delays a frame by at most this, however slow its link is. */
const MAX_QUEUE_MS = 10_000;
/** An election timeout of which more than 30 fit in that delay. */
const SHORT_TIMEOUT_MS = 250;
/** Bound on the heartbeats, polls and probes that a leader sends to a member whose replies are late. */
export const OVERHEAD_BYTES_PER_SECOND = 3_000;
const OTHER_PROTOCOL = "other";

/** The time for which arriving frames keep a leader in office, before any back-off. */
const PATIENCE_MS = 30 * TIMEOUT_MS;

const STATE_BYTES = 600_000;
const BACKUP = "/backup";

interface State {
  uploads: number;
  content?: Uint8Array;
}

const actions = {
  upload: (state: State, _bytes: Uint8Array) => ++state.uploads,
};

interface Instance {
  readonly node: Replicated<State, typeof actions>;
  /** Writes `BACKUP`, with a state of `STATE_BYTES`. */
  readonly writeBackup: () => Promise<void>;
  readonly transport: Transport;
}
type Host = SimulatedNode<Instance>;

class SlowLinksRun {
  operations = 0;
  readonly #world: Simulation;
  readonly #hosts: readonly Host[];
  /** The time for which one large call occupies a link. */
  readonly #transferMs: number;
  readonly #payload: Uint8Array;
  /** The number of large payloads in the messages of each link. */
  readonly #copies = new Map<string, number>();
  /** The size of the messages of each link, apart from small ones. */
  readonly #bytes = new Map<string, number>();
  #leaders: readonly Host[] = [];
  #elections = 0;
  /** The calls of `#keepWriting` that have succeeded. */
  #written = 0;
  #timing = {};
  /** The node whose group sends nothing, although its transport works. */
  #muted: string | undefined;

  constructor(world: Simulation, consensus: Consensus) {
    this.#world = world;
    const names = ["a", "b", "c", "d", "e"].slice(0, pick(world.random, [3, 3, 5]));
    this.#transferMs = pick(world.random, [600, 2_400, 4_000]);
    this.#payload = new Uint8Array((BYTES_PER_SECOND * this.#transferMs) / 1_000);
    this.#hosts = names.map((name) => world.node(name, (env) => this.#boot(consensus, names, env)));
  }

  async run(scenario: Scenario): Promise<void> {
    const world = this.#world;
    if (scenario === "frame beyond the limit")
      this.#timing = { electionTimeoutMs: SHORT_TIMEOUT_MS, heartbeatMs: SHORT_TIMEOUT_MS / 10 };
    for (const host of this.#hosts) await host.start();
    await world.run((3 + world.random.next()) * TIMEOUT_MS);
    // A transfer restores a backup, which needs a cluster without calls.
    if (scenario.startsWith("state transfer")) await this.#pass(1);
    else await this.#serve(this.#hosts, 0, 3);
    const leader = this.#leaders[0]!;
    const followers = this.#hosts.filter((host) => host !== leader);
    this.#elections = 0;
    this.#limitLinks(BYTES_PER_SECOND);
    switch (scenario) {
      case "calls on the leader":
        await this.#serve([leader], 1, 1, this.#payload);
        await this.#serve([leader], 1, 1, this.#payload);
        return this.#check({ elections: 0, copies: 2 });
      case "calls on the followers":
        await this.#serve(followers, 1 + followers.length, 1, this.#payload);
        return this.#check({ elections: 0, copies: followers.length });
      case "other protocol":
        this.#sendOther(leader, followers);
        await this.#serve(followers, 1, 1);
        await this.#readBehindFrame(leader, followers);
        return this.#check({ elections: 0, copies: 0 });
      case "stopped group": {
        this.#muted = leader.name;
        const repeat = (): void => {
          this.#sendOther(leader, followers);
          world.clock.setTimer(this.#transferMs, repeat);
        };
        repeat();
        return this.#serve(followers, 1, 4);
      }
      case "client of the leader":
        await this.#callRemotely(leader, 1, 1);
        return this.#check({ elections: 0, copies: 1 });
      case "client of a follower":
        // The follower refers the client to the leader after 2 s.
        await this.#callRemotely(followers[0]!, 2, 1);
        return this.#check({ elections: 0, copies: 2 });
      case "client of a muted follower":
        world.network.heal();
        return this.#callRemotely(followers[0]!, 0, 3, () =>
          world.network.clog(followers[0]!.name, leader.name, 1_000 * TIMEOUT_MS),
        );
      case "client of an isolated node": {
        const isolated = pick(world.random, [leader, followers[0]!]);
        return this.#callRemotely(isolated, 2, 5, () => {
          for (const { name } of this.#hosts.filter((host) => host !== isolated)) {
            world.network.clog(name, isolated.name, 1_000 * TIMEOUT_MS);
            world.network.clog(isolated.name, name, 1_000 * TIMEOUT_MS);
          }
        });
      }
      case "state transfer":
        this.#limitLinks(70_000);
        return this.#transferState(followers[0]!, (2 * STATE_BYTES) / 70);
      case "state transfer that slows down":
        this.#limitLinks(2 * BYTES_PER_SECOND);
        world.clock.setTimer(TIMEOUT_MS, () => this.#limitLinks(35_000));
        return this.#transferState(leader, STATE_BYTES / 35);
      case "frame that stops":
        leader.instance!.node.actions.upload(new Uint8Array(4 * BYTES_PER_SECOND)).catch(() => {});
        await this.#pass((2 + world.random.next()) * TIMEOUT_MS);
        // A pause alone would let the network deliver the rest of the frame.
        leader.pause();
        for (const { name } of followers) world.network.clog(leader.name, name, 1_000 * TIMEOUT_MS);
        return this.#replaceLeader(followers, 2);
      case "frame beyond the limit":
        this.#limitLinks(400_000);
        this.#sendOther(leader, followers, new Uint8Array(400 * MAX_QUEUE_MS));
        await this.#pass(30 * SHORT_TIMEOUT_MS);
        return this.#replaceLeader(followers, (4 * SHORT_TIMEOUT_MS) / TIMEOUT_MS);
      case "saturated links":
        return this.#restartBehindBacklog(leader, followers);
      case "slow links from the leader":
        return this.#serveWithout(leader, ["from"], pick(world.random, this.#hosts));
      case "slow links to the leader":
        return this.#serveWithout(leader, ["to"], ...followers);
      case "slow leader":
        return this.#serveWithout(leader, ["from", "to"], pick(world.random, this.#hosts));
      case "slow follower":
        return this.#serveWithout(followers[0]!, ["from", "to"], leader, followers[0]!);
      case "sustained load":
        return this.#sustainLoad(pick(world.random, [[leader], [followers[0]!], followers]));
      default:
        return this.#failOver(scenario, leader, followers);
    }
  }

  /**
   * Only the links of one member are slow, and the `writers` overload them. The other members must
   * serve promptly: throughout if it is a follower, and after one election if it is the leader.
   */
  async #serveWithout(slow: Host, ways: readonly string[], ...writers: Host[]): Promise<void> {
    const { network, random } = this.#world;
    const fast = this.#hosts.filter((host) => host !== slow);
    const isLeader = this.#leaders.includes(slow);
    this.#limitLinks(undefined);
    for (const { name } of fast) {
      if (ways.includes("from")) network.slow(slow.name, name, BYTES_PER_SECOND);
      if (ways.includes("to")) network.slow(name, slow.name, BYTES_PER_SECOND);
    }
    const payload = new Uint8Array(pick(random, [150_000, 240_000, 400_000, 1_000_000]));
    for (const writer of writers) this.#keepWriting(writer, payload);
    // A forwarded call crosses the slow links in turn, so each is idle for half the time.
    const isForwarded = ways.length > 1 && !writers.includes(slow);
    if (isLeader) await this.#awaitElection((isForwarded ? 3 : 1.5) * PATIENCE_MS);
    for (let second = 0; second < (isLeader ? 15 : 45); second++) {
      await this.#serve(fast, 0, 1);
      await this.#pass(TIMEOUT_MS);
    }
    if (this.#leaders.includes(slow)) throw new Error("the slow member is the leader");
    if (this.#elections > Number(isLeader)) throw new Error(`${this.#elections} leader changes`);
  }

  /** Waits for a new leader, and then for the others to follow it. */
  async #awaitElection(withinMs: number): Promise<void> {
    for (let ms = 0; this.#elections === 0; ms += TIMEOUT_MS) {
      if (ms > withinMs) throw new Error("a slow leader was not replaced");
      await this.#pass(TIMEOUT_MS);
    }
    await this.#pass(2 * TIMEOUT_MS);
  }

  /**
   * All links are slow, so no leader is better than another. Failovers must become rare, and the
   * links must stay busy. A follower's call crosses two in turn, and so gets half of the bandwidth.
   */
  async #sustainLoad(writers: readonly Host[]): Promise<void> {
    const durationMs = 7 * PATIENCE_MS;
    for (const writer of writers) this.#keepWriting(writer, this.#payload);
    let failoverAtMs = -Infinity;
    for (let ms = 0; ms < durationMs; ms += TIMEOUT_MS) {
      const elections = this.#elections;
      await this.#pass(TIMEOUT_MS);
      // One failover may take several elections, because the votes wait behind frames.
      if (this.#elections === elections || ms - failoverAtMs < PATIENCE_MS) continue;
      if (ms < PATIENCE_MS || failoverAtMs > -Infinity)
        throw new Error(`a leader was replaced early, after ${ms} ms of load`);
      failoverAtMs = ms;
    }
    const share = (this.#written * this.#transferMs) / durationMs;
    if (share < 0.4) throw new Error(`the calls got ${share.toFixed(2)} of a link's bandwidth`);
  }

  /** Keeps up to two large calls in flight, at a third more than the rate of a slow link. */
  #keepWriting(host: Host, payload: Uint8Array): void {
    const { clock } = this.#world;
    const write = (): void => {
      const nextMs = clock.now() + (1_500 * payload.length) / BYTES_PER_SECOND;
      void host
        .instance!.node.actions.upload(payload)
        .then(
          () => this.#written++,
          () => {},
        )
        .then(() => clock.setTimer(Math.max(0, nextMs - clock.now()), write));
    };
    write();
    write();
  }

  /** The leader must have lasted until now, and another must serve within this many timeouts. */
  async #replaceLeader(followers: readonly Host[], timeouts: number): Promise<void> {
    if (this.#elections > 0) throw new Error("a leader was replaced while its frame was arriving");
    await this.#serve(followers, 0, timeouts);
    if (this.#elections !== 1) throw new Error(`${this.#elections} leader changes`);
  }

  /**
   * Idle traffic builds a backlog on a link of 700 B/s. With more bandwidth than the overhead takes,
   * a restarted node must serve as soon as the surplus has cleared the backlog.
   */
  async #restartBehindBacklog(leader: Host, followers: readonly Host[]): Promise<void> {
    const limit = (bytesPerSecond: number): void => {
      for (const { name } of followers) this.#world.network.slow(leader.name, name, bytesPerSecond);
    };
    limit(700);
    await this.#pass(3 * MAX_QUEUE_MS);
    followers[0]!.kill();
    await followers[0]!.start();
    // Half of the link is then free, so the backlog clears in twice its length.
    limit(2 * OVERHEAD_BYTES_PER_SECOND);
    await this.#serve(this.#hosts, 0, (2 * MAX_QUEUE_MS) / TIMEOUT_MS + 5);
  }

  /** Limits the links between the members. Those of a client stay fast. */
  #limitLinks(bytesPerSecond: number | undefined): void {
    for (const from of this.#hosts) {
      for (const to of this.#hosts)
        if (from !== to) this.#world.network.slow(from.name, to.name, bytesPerSecond);
    }
  }

  /** Makes a large call from a client whose first attempt goes to `first`. */
  async #callRemotely(
    first: Host,
    transfers: number,
    timeouts: number,
    beforeCall?: () => void,
  ): Promise<void> {
    let isPinned = true;
    const host = this.#world.node("client", ({ clock, random, transport }) => {
      const addressed = withAddresses(transport);
      const request: Transport["request"] = (to, protocol, message, options) => {
        if (isPinned && to !== addressOf(first.name))
          return Promise.reject(new TransportError("unreachable", "the client is pinned"));
        return addressed.request(to, protocol, message, options);
      };
      return connect<{ actions: typeof actions }>(
        { nodes: addressOf(first.name), timeoutMs: 60_000 },
        { clock, random, createTransport: () => ({ ...addressed, request }) },
      );
    });
    await host.start();
    await this.#finish([host.instance!.actions.upload(new Uint8Array(1))], 3 * TIMEOUT_MS);
    isPinned = false;
    beforeCall?.();
    const call = host.instance!.actions.upload(this.#payload);
    await this.#finish([call], transfers * this.#transferMs + timeouts * TIMEOUT_MS);
  }

  /** The state must cross each link once, in little more than the time that its bytes take. */
  async #transferState(sender: Host, transitMs: number): Promise<void> {
    const { node, writeBackup } = sender.instance!;
    await this.#finish([writeBackup()], TIMEOUT_MS);
    this.#bytes.clear();
    await this.#finish([node.restore(BACKUP)], transitMs + 3 * TIMEOUT_MS);
    await this.#serve(this.#hosts, 0, 1);
    if (this.#elections > 0) throw new Error(`${this.#elections} leader changes`);
    for (const [link, bytes] of this.#bytes) {
      if (bytes > 1.02 * STATE_BYTES) throw new Error(`${bytes} bytes were sent from ${link}`);
    }
  }

  /** An arriving frame keeps the leader in office, but confirms no read. The node must say so. */
  async #readBehindFrame(leader: Host, followers: readonly Host[]): Promise<void> {
    const { node } = leader.instance!;
    this.#sendOther(leader, followers, new Uint8Array(4 * BYTES_PER_SECOND));
    let isRead = false;
    node.read(() => (isRead = true)).catch((error: unknown) => this.#world.fail(error));
    await this.#pass(3.5 * TIMEOUT_MS);
    if (isRead) throw new Error("an arriving frame has confirmed a read");
    if (!node.explain().some((line) => line.includes("reads are waiting for")))
      throw new Error("a waiting read is not explained");
    await this.#pass(2 * TIMEOUT_MS);
    if (!isRead) throw new Error("a read still waits after the frame has arrived");
  }

  async #failOver(scenario: Scenario, leader: Host, followers: readonly Host[]): Promise<void> {
    const world = this.#world;
    const behind = scenario === "follower behind" ? pick(world.random, followers) : undefined;
    if (behind) world.network.clog(leader.name, behind.name, 1_000 * TIMEOUT_MS);
    leader.instance!.node.actions.upload(this.#payload).catch(() => {});
    await this.#pass(this.#transferMs * (0.1 + 1.2 * world.random.next()));
    if (scenario === "frozen leader") leader.pause();
    else leader.kill();
    // The entry may still have to arrive, and then to cross a link in each phase of Paxos.
    await this.#serve(followers, 3, 3);
    await this.#check({ elections: 1, copies: 2 });
  }

  async #boot(consensus: Consensus, names: string[], env: NodeEnvironment): Promise<Instance> {
    const { name, clock, random, fileSystem } = env;
    skipPreallocation(fileSystem);
    const transport = withAddresses(env.transport);
    const send: Transport["send"] = (to, protocol, message) => {
      const link = `${name} to ${to}`;
      const copies = Math.floor(message.length / this.#payload.length);
      const isSent = name !== this.#muted && transport.send(to, protocol, message);
      if (isSent) this.#copies.set(link, (this.#copies.get(link) ?? 0) + copies);
      if (isSent && message.length > 1_024)
        this.#bytes.set(link, (this.#bytes.get(link) ?? 0) + message.length);
      return isSent;
    };
    const cluster = { directory: "/data", listen: addressOf(name), peers: names.map(addressOf) };
    const node = await replicateWith(
      consensus,
      {
        ...cluster,
        log: this.#timing,
        timeoutMs: 60_000,
        serveClients: true,
        state: { uploads: 0 },
        actions,
      },
      { clock, random, fileSystem, createTransport: () => ({ ...transport, send }) },
    );
    const writeBackup = async (): Promise<void> => {
      const state = { uploads: 0, content: new Uint8Array(STATE_BYTES) };
      const network = createMemoryNetwork({}, { clock, random });
      await using alone = await replicateWith(
        consensus,
        { directory: "/alone", state, actions: {} },
        { clock, random, fileSystem, createTransport: (address) => network.transport(address) },
      );
      await alone.backup(BACKUP);
    };
    return { node, writeBackup, transport };
  }

  #sendOther(from: Host, to: readonly Host[], payload: Uint8Array = this.#payload): void {
    const { transport } = from.instance!;
    for (const { name } of to) transport.send(addressOf(name), OTHER_PROTOCOL, payload);
  }

  /** Makes a call on each host. All must return within this many transfers and election timeouts. */
  async #serve(
    hosts: readonly Host[],
    transfers: number,
    timeouts: number,
    payload: Uint8Array = new Uint8Array(1),
  ): Promise<void> {
    const calls = hosts.map(({ instance }) => instance!.node.actions.upload(payload));
    await this.#finish(calls, transfers * this.#transferMs + timeouts * TIMEOUT_MS);
  }

  async #finish(calls: readonly Promise<unknown>[], withinMs: number): Promise<void> {
    const endMs = this.#world.clock.now() + withinMs;
    const expected = this.operations + calls.length;
    for (const call of calls) {
      call.then(
        () => this.operations++,
        (error: unknown) => this.#world.fail(error),
      );
    }
    while (this.operations < expected) {
      if (this.#world.clock.now() > endMs) throw new Error(`a call took over ${withinMs} ms`);
      await this.#pass(1);
    }
  }

  /** Runs for at least `ms`, and counts the nodes that become leader. */
  async #pass(ms: number): Promise<void> {
    for (let leftMs = ms; leftMs > 0; leftMs -= 50) {
      await this.#world.run(50);
      const leaders = this.#hosts.filter(({ instance }) => instance?.node.status().isLeader);
      this.#elections += leaders.filter((host) => !this.#leaders.includes(host)).length;
      this.#leaders = leaders;
    }
  }

  async #check(max: { readonly elections: number; readonly copies: number }): Promise<void> {
    await this.#pass(this.#transferMs);
    if (this.#elections > max.elections) throw new Error(`${this.#elections} leader changes`);
    for (const [link, copies] of this.#copies) {
      if (copies > max.copies) throw new Error(`${copies} large entries were sent from ${link}`);
    }
  }

  describe(): string {
    const copies = [...this.#copies].filter(([, count]) => count > 0).join("; ");
    return `${this.#hosts.length} nodes, ${this.#transferMs} ms per transfer, ${this.#elections} leader changes, copies: ${copies}`;
  }
}

export function slowLinksTarget(name: string, consensus: Consensus): SimulationTarget {
  return {
    name,
    coverage: SCENARIOS,
    async run(seed) {
      const world = createSimulation({ seed });
      // Consecutive seeds cover all scenarios.
      const scenario = SCENARIOS[Number(seed) % SCENARIOS.length] ?? pick(world.random, SCENARIOS);
      const run = new SlowLinksRun(world, consensus);
      let failure: TargetFailure | undefined;
      try {
        await run.run(scenario);
      } catch (error) {
        failure = { reason: `${scenario}: ${String(error)}`, details: run.describe(), diagram: "" };
      }
      const result = {
        operations: run.operations,
        faults: world.trace.counts(),
        coverage: { [scenario]: 1 },
        events: world.events,
        simulatedMs: world.clock.now(),
        traceHash: world.trace.hash,
        plan: [],
      };
      await world.stop();
      return failure ? { ...result, failure } : result;
    },
  };
}
