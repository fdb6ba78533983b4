import type { Random } from "@quorate/runtime";
import type { PeerEvent } from "../src/peer-event.ts";
import { checkedTcpOptions } from "../src/tcp/options.ts";
import { SocketTransport } from "../src/tcp/tcp-transport.ts";
import { EventLoop, type World } from "./event-loop.ts";
import type { Ledger } from "./ledger.ts";
import type { RunLog } from "./run-log.ts";
import { READ_BYTES, SimulatedSocket, type SimulatedSockets } from "./simulated-sockets.ts";
import { MAX_WORK_MS, NAMES, type Plan } from "./tcp-plan.ts";

/** Each of two connections may use two slices of 100 ms, and start a call at the end of each. */
export const MAX_ITERATION_MS: number = 4 * (100 + MAX_WORK_MS) + 20;

export interface Setting {
  readonly world: World;
  readonly sockets: SimulatedSockets;
  readonly plan: Plan;
  readonly log: RunLog;
  readonly ledger: Ledger;
  readonly random: Random;
}

/** One process with a transport, and the checks of its resources. */
export class TcpNode {
  readonly name: string;
  readonly loop: EventLoop;
  readonly transport: SocketTransport;
  readonly startedAtMs: number;
  /** The last event of each peer. */
  readonly peers: Map<string, PeerEvent & { readonly atMs: number }> = new Map();
  /** For a connection that has waited behind another, the start of that one. */
  readonly heldSinceMs: Map<string, number> = new Map();
  /** The peers for which it may have accepted the greeting of a process that had exited. */
  readonly latePeers: Set<string> = new Set();
  /** When a listener last ran for each peer. */
  readonly servedAtMs: Map<string, number> = new Map();
  /** When it started to stop, or was killed. */
  endedAtMs: number = Infinity;
  exitedAtMs: number = Infinity;
  isRunning = false;
  /** Whether it has left its peers no work. */
  hasStoppedCleanly = false;
  readonly #setting: Setting;
  readonly #options: Plan["options"];
  #runningHandlers = 0;
  #awaitedCalls = 0;

  /** With `onlyPeer`, it is a client of that node alone. */
  constructor(name: string, setting: Setting, onlyPeer?: string) {
    const { world, sockets, plan, log, random } = setting;
    const addressOf = (id: string): { port: number } => ({ port: 1 + NAMES.indexOf(id) });
    const peers = onlyPeer ? [onlyPeer] : plan.servers;
    this.#options = { ...plan.options, ...(plan.isUneven && name === "c" && doubledLimits(plan)) };
    const options = checkedTcpOptions({
      ...this.#options,
      nodeId: name,
      clusterId: "simulated",
      peers: Object.fromEntries(peers.map((id) => [id, addressOf(id)])),
      ...(peers.includes(name) && { listen: addressOf(name) }),
    });
    this.name = name;
    this.#setting = setting;
    this.startedAtMs = world.nowMs;
    this.loop = new EventLoop(world);
    const platform = sockets.platform(this.loop, plan.maxReadAheadBytes);
    this.transport = new SocketTransport(options, this.loop, random.fork(name), platform);
    let lastUpAtMs = 0;
    this.transport.onPeer(({ peer, state }) => {
      const previous = this.peers.get(peer)?.state ?? "down";
      log.check(state !== previous, `${name} saw ${peer} ${state} twice`);
      const { atMs = 0 } = this.peers.get(peer) ?? {};
      if (state === "down") lastUpAtMs = atMs;
      else this.heldSinceMs.set(peer, atMs === this.loop.now() ? lastUpAtMs : Infinity);
      this.peers.set(peer, { peer, state, atMs: this.loop.now() });
    });
  }

  get sockets(): SimulatedSocket[] {
    return [...this.loop.handles].filter((handle) => handle instanceof SimulatedSocket);
  }

  /** Runs `program` in this process. */
  run(program: () => Promise<void> | void): void {
    const fail = (error: Error): void =>
      this.#setting.log.check(false, `${this.name}: ${error.message}`);
    this.loop.setImmediate(() => void Promise.resolve().then(program).catch(fail));
  }

  /** Blocks the process for work that a peer has caused. */
  work(ms: number, peer: string): void {
    this.loop.work(ms);
    this.servedAtMs.set(peer, this.loop.now());
  }

  /** Runs a handler, which must finish in the end, and for which a drain must wait. */
  async handle<Result>(handler: () => Promise<Result>): Promise<Result> {
    this.#runningHandlers++;
    return handler().finally(() => this.#runningHandlers--);
  }

  /** Runs a call that must finish in the end. */
  async await(call: () => Promise<unknown>): Promise<void> {
    this.#awaitedCalls++;
    await call().finally(() => this.#awaitedCalls--);
  }

  isConnectedTo(peer: string): boolean {
    return this.peers.get(peer)?.state === "up";
  }

  /** The peers that it can address. */
  knows(peer: string): boolean {
    return (
      this.isRunning && (this.isConnectedTo(peer) || this.#setting.plan.servers.includes(peer))
    );
  }

  async start(): Promise<void> {
    await this.transport.start();
    this.isRunning = true;
  }

  /** Stops and exits. Returns whether the flush has used all its time. */
  async stop(): Promise<boolean> {
    const { log, plan } = this.#setting;
    const { flushTimeoutMs = 30_000, drainTimeoutMs = 3_000 } = plan.options;
    this.isRunning = false;
    this.endedAtMs = this.loop.now();
    const overdue = (): void => log.check(false, `stop() of ${this.name} exceeds its limit`);
    const limitMs = drainTimeoutMs + flushTimeoutMs + (drainTimeoutMs ? 2 : 1) * MAX_ITERATION_MS;
    const deadline = this.loop.setTimer(limitMs, overdue);
    await this.transport.stop();
    deadline.cancel();
    if (drainTimeoutMs > 0) this.#checkDrain(drainTimeoutMs);
    await this.wait(1); // For the `close` events.
    // A handler that still reads buffered data needs the timer of its slice.
    const timers = Math.max(0, this.loop.timers.size - Math.min(1, this.#runningHandlers));
    const left = this.loop.handles.size + timers;
    log.check(left === 0, `${left} sockets or timers keep ${this.name} alive after stop()`);
    this.exit(false);
    return this.exitedAtMs - this.endedAtMs >= flushTimeoutMs;
  }

  exit(isPowerLoss: boolean): void {
    this.#setting.log.note(`${this.name} exits`);
    this.isRunning = false;
    this.exitedAtMs = this.loop.now();
    this.endedAtMs = Math.min(this.endedAtMs, this.exitedAtMs);
    this.loop.exit(isPowerLoss);
  }

  /** Waits without a timer of the process, so that `stop` can count those of the transport. */
  wait(ms: number): Promise<void> {
    const atMs = this.loop.now() + ms;
    return new Promise((resolve) => this.#setting.world.at(atMs, () => this.run(resolve)));
  }

  checkLimits(): void {
    const { log, plan } = this.#setting;
    const { maxQueuedBytesPerPeer, maxRequestsInFlightPerPeer, maxStreamsPerPeer } = this.#options;
    const atMost = (what: string, value: number, limit: number): void =>
      log.check(value <= limit, `${this.name} has ${value} ${what}, above ${limit}`);
    const { sockets } = this;
    let aheadBytes = sockets.reduce((sum, socket) => sum + socket.bytesEmitted, 0);
    for (const peer of Object.values(this.transport.metrics().peers)) {
      aheadBytes -= peer.bytesReceived;
      atMost("queued bytes", peer.queuedBytes, 2 * maxQueuedBytesPerPeer + READ_BYTES);
      atMost("requests", peer.requestsInFlight, maxRequestsInFlightPerPeer);
      atMost("streams", peer.openStreams, maxStreamsPerPeer);
    }
    if (aheadBytes >= plan.maxReadAheadBytes) log.reach("a socket was paused");
    atMost("bytes read ahead", aheadBytes, plan.maxReadAheadBytes + 3 * READ_BYTES);
    atMost("sockets", sockets.length, 6 * NAMES.length);
    atMost("ms in one iteration", Math.round(this.loop.longestIterationMs), MAX_ITERATION_MS);
  }

  /** Describes what is left to do, if the node is not idle and connected to all others. */
  unfinished(): string | undefined {
    const waiting = this.#runningHandlers + this.#awaitedCalls;
    if (waiting > 0) return `${waiting} handlers or calls of ${this.name} hang`;
    const { peers } = this.transport.metrics();
    const idle = Object.values(peers).filter(
      (peer) => peer.state === "connected" && peer.requestsInFlight + peer.openStreams === 0,
    );
    const others = NAMES.length - 1;
    if (this.isRunning && idle.length === others && this.sockets.length === others)
      return undefined;
    return `${this.name} has ${this.sockets.length} sockets, and the peers ${JSON.stringify(peers)}`;
  }

  #checkDrain(drainTimeoutMs: number): void {
    const { log, plan } = this.#setting;
    const cut = this.transport.explain().find((each) => each.includes("drainTimeoutMs"));
    if (cut === undefined) {
      log.check(this.#runningHandlers === 0, `the drain of ${this.name} has left handlers behind`);
      return;
    }
    log.reach("a drain was cut");
    const isDue = !plan.isGentle && this.loop.now() >= this.endedAtMs + drainTimeoutMs;
    log.check(isDue, `a drain did not finish its work: ${cut}`);
  }
}

function doubledLimits({ options }: Plan): Partial<Plan["options"]> {
  return {
    maxMessageBytes: 2 * options.maxMessageBytes,
    maxQueuedBytesPerPeer: 2 * options.maxQueuedBytesPerPeer,
  };
}
