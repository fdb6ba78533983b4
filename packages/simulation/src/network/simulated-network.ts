import { type Clock, type Random, seededRandom, systemClock } from "@quorate/runtime";
import { emitWarning } from "@quorate/runtime/internal";
import { is, type OptionRules, type Rule } from "@quorate/runtime/options/internal";
import { type Transport, TransportError } from "@quorate/transport";
import { checkedLimits, type Route, type SessionLimits } from "@quorate/transport/session";
import { Trace } from "../trace/trace.ts";
import { DURATION_OR_INFINITY, validate } from "../validation.ts";
import { Direction } from "./direction.ts";
import {
  type CheckedNetworkOptions,
  checkedNetworkOptions,
  type NetworkOptions,
} from "./network-options.ts";
import { type Side, SimulatedConnection } from "./simulated-connection.ts";
import { type NetworkSwitch, type Program, SimulatedTransport } from "./simulated-transport.ts";

/** Dependencies of a standalone `SimulatedNetwork`. A simulation supplies its own. */
export interface SimulatedNetworkDependencies {
  /** @default systemClock */
  readonly clock?: Clock;
  /** @default seededRandom(0) */
  readonly random?: Random;
  /** @default a private trace */
  readonly trace?: Trace;
}

const DEPENDENCY_RULES: OptionRules<SimulatedNetworkDependencies> = {
  clock: is.clock(),
  random: is.random("next", "fork"),
  trace: is.object("a Trace", ["record", "count"]),
};
const LINKS = is.object("an array of [from, to] pairs");
const LINK: Rule = {
  expected: "a [from, to] pair of node names",
  accepts: (value) => Array.isArray(value) && value.length === 2,
};

const ALWAYS_ALIVE: Program = { isAlive: true, enter: (callback) => callback() };

/**
 * A network that can lose, delay, duplicate and reorder messages. Each direction of each link can
 * be blocked, clogged or throttled.
 *
 * **Requests and streams** arrive complete and in order, unless their connection breaks. A blocked
 * link holds them back and drops one-way messages. A connection breaks after `silenceMs` if it is
 * blocked in both directions or the peer has lost power. Blocking one direction never breaks it.
 *
 * Nodes are identified by name. A fault that names an unknown node emits a process warning.
 */
export class SimulatedNetwork implements NetworkSwitch {
  readonly #limits: SessionLimits;
  readonly #clock: Clock;
  readonly #random: Random;
  readonly #trace: Trace;
  readonly #names = new Set<string>();
  readonly #unknownNames = new Set<string>();
  readonly #transports = new Map<string, SimulatedTransport>();
  readonly #directions = new Map<string, Direction>();
  readonly #connections = new Map<string, SimulatedConnection>();
  #options: CheckedNetworkOptions;

  constructor(options: NetworkOptions = {}, dependencies: SimulatedNetworkDependencies = {}) {
    const {
      clock = systemClock,
      random = seededRandom(0),
      trace,
    } = validate.options("SimulatedNetwork", dependencies, DEPENDENCY_RULES);
    this.#options = checkedNetworkOptions(options);
    this.#limits = checkedLimits(options);
    this.#clock = clock;
    this.#random = random;
    this.#trace = trace ?? new Trace(() => clock.now());
  }

  /**
   * Creates a transport, for using the network without a simulation. A simulated node receives its
   * transport in its environment.
   */
  transport(nodeId: string): Transport {
    validate.argument("nodeId", nodeId, is.nonEmptyString);
    return this.attach(nodeId, this.#clock, ALWAYS_ALIVE);
  }

  /**
   * Registers a node name, whether or not the node is running.
   *
   * @internal
   */
  registerNode(nodeId: string): void {
    this.#names.add(nodeId);
  }

  /**
   * Creates the transport for one incarnation of a node.
   *
   * @internal
   */
  attach(nodeId: string, clock: Clock, program: Program): SimulatedTransport {
    this.#names.add(nodeId);
    return new SimulatedTransport(nodeId, this.#limits, clock, program, this);
  }

  /**
   * Fails the simulation, by throwing `error` from a timer.
   *
   * @internal
   */
  failRun(error: unknown): void {
    this.#clock.setTimer(0, () => {
      throw error;
    });
  }

  /** Replaces the network's latency and fault rates. Omitted options return to their defaults. */
  setFaults(options: Omit<NetworkOptions, keyof SessionLimits>): void {
    this.#options = checkedNetworkOptions(options);
  }

  /** Blocks the link from `from` to `to`, including frames in flight. The reverse stays open. */
  block(from: string, to: string): void {
    this.#checkNames(from, to);
    const link = this.#direction(from, to);
    if (link.blocked || link.isLoopback) return;
    link.blocked = true;
    this.#trace.record(from, "blocked", to);
    link.onChange();
    const connection = this.#connections.get(pair(from, to));
    if (!connection || !this.#direction(to, from).blocked) return;
    this.#breakAfterSilence(connection, () => this.#isCut(from, to));
  }

  /** Reverses `block`. */
  unblock(from: string, to: string): void {
    this.#checkNames(from, to);
    const link = this.#direction(from, to);
    if (!link.blocked) return;
    link.blocked = false;
    this.#trace.record(from, "unblocked", to);
    link.onChange();
    this.#connectSoon(from, to);
  }

  /** Blocks each `[from, to]` link. To separate two nodes completely, list both directions. */
  partition(links: Iterable<readonly [from: string, to: string]>): void {
    validate.argument("the argument of partition()", links, LINKS);
    const pairs = Array.from(links);
    for (const link of pairs) validate.argument("each link of a partition", link, LINK);
    for (const [from, to] of pairs) this.block(from, to);
    this.#trace.count("partition");
  }

  /** Removes all blocks, clogs and bandwidth limits. Loss and other fault rates still apply. */
  heal(): void {
    for (const link of Array.from(this.#directions.values())) this.#restore(link);
  }

  /**
   * Heals the links among `nodes` and permanently exempts them from loss, duplication and
   * reordering.
   */
  calm(nodes: readonly string[]): void {
    validate.argument("the argument of calm()", nodes, is.arrayOf(is.string));
    for (const from of nodes) {
      for (const to of nodes) {
        const link = this.#direction(from, to);
        link.isCalm = true;
        this.#restore(link);
      }
    }
  }

  /** Whether the link is currently free of blocks, clogs and bandwidth limits. */
  isClear(from: string, to: string): boolean {
    const { blocked, cloggedUntilMs, bytesPerSecond } = this.#direction(from, to);
    return !blocked && cloggedUntilMs <= this.#clock.now() && bytesPerSecond === undefined;
  }

  /** Holds back all frames on the link for `ms`, then delivers them. */
  clog(from: string, to: string, ms: number): void {
    this.#checkNames(from, to);
    validate.argument("the duration of a clog", ms, DURATION_OR_INFINITY);
    const link = this.#direction(from, to);
    link.cloggedUntilMs = Math.max(link.cloggedUntilMs, this.#clock.now() + ms);
    this.#trace.record(from, "clogged", to, ms);
    this.#trace.count("link clogged");
    link.onChange();
  }

  /** Limits the link's bandwidth. `undefined` removes the limit. */
  slow(from: string, to: string, bytesPerSecond: number | undefined): void {
    this.#checkNames(from, to);
    if (bytesPerSecond !== undefined) {
      validate.argument("bytesPerSecond", bytesPerSecond, is.positiveNumber);
    }
    this.#direction(from, to).bytesPerSecond = bytesPerSecond;
    this.#trace.record(from, "slow", to, bytesPerSecond ?? 0);
    if (bytesPerSecond !== undefined) this.#trace.count("link slow");
  }

  /** Breaks the connection between two nodes once. Both see the peer go `down` and then `up`. */
  disconnect(a: string, b: string): void {
    this.#checkNames(a, b);
    const connection = this.#connections.get(pair(a, b));
    if (!connection) return;
    this.#trace.count("connection broken");
    this.#break(connection, `${a} and ${b} were disconnected`);
  }

  /**
   * Removes a node whose process died. If `silently`, the machine lost power and closes no
   * connection.
   *
   * @internal
   */
  crash(nodeId: string, silently: boolean): void {
    const transport = this.#transports.get(nodeId);
    if (transport) this.#depart(transport, silently);
  }

  /** @internal */
  join(transport: SimulatedTransport): void {
    const { nodeId } = transport;
    if (this.#transports.has(nodeId)) {
      throw new TransportError("refused", `a node named ${nodeId} is already running`);
    }
    this.#transports.set(nodeId, transport);
    for (const other of this.#transports.keys()) this.#connectSoon(nodeId, other);
  }

  /** @internal */
  leave(transport: SimulatedTransport, error: TransportError): void {
    if (this.#transports.get(transport.nodeId) !== transport) return; // never started
    for (const connection of this.#connections.values()) {
      const { dialler, acceptor } = connection;
      if (dialler.transport !== transport && acceptor.transport !== transport) continue;
      // A loopback connection has this transport on both sides.
      for (const side of [dialler, acceptor]) {
        if (side.transport === transport) side.session.close(error);
      }
    }
    this.#depart(transport, false);
  }

  /** @internal */
  route(from: SimulatedTransport, to: string): Route {
    const connection = this.#connections.get(pair(from.nodeId, to));
    const side = connection?.sideOf(from);
    if (side?.transport === from && side.isOpen) return side.session;
    if (!this.#names.has(to)) throw new TransportError("unknown-peer", `no node is named ${to}`);
    // A blocked link is silent. Otherwise the peer's machine refuses the connection.
    const isBlocked =
      this.#direction(from.nodeId, to).blocked || this.#direction(to, from.nodeId).blocked;
    return unreachable(`there is no connection to ${to}`, isBlocked ? {} : { cause: "refused" });
  }

  /** An unknown name is only a warning, because the node may be added later. */
  #checkNames(...names: readonly string[]): void {
    for (const name of names) {
      validate.argument("a node name", name, is.string);
      if (this.#names.has(name) || this.#unknownNames.has(name)) continue;
      this.#unknownNames.add(name);
      const known = [...this.#names].join(", ");
      emitWarning(
        "QUORATE_UNKNOWN_NODE",
        `a network fault names the unknown node "${name}"; the nodes are: ${known}`,
      );
    }
  }

  #restore(link: Direction): void {
    this.unblock(link.from, link.to);
    link.cloggedUntilMs = 0;
    link.bytesPerSecond = undefined;
    link.onChange();
  }

  #depart(transport: SimulatedTransport, silently: boolean): void {
    this.#transports.delete(transport.nodeId);
    for (const connection of this.#connections.values()) {
      const { dialler, acceptor } = connection;
      if (dialler.transport !== transport && acceptor.transport !== transport) continue;
      connection.abandon(transport);
      if (dialler.transport === acceptor.transport) this.#remove(connection);
      else if (silently) this.#breakAfterSilence(connection, () => true);
      else this.#breakAfterLastFrame(connection, transport);
    }
  }

  /** Models the operating system closing a dead process's connection after the data it had sent. */
  #breakAfterLastFrame(connection: SimulatedConnection, departed: SimulatedTransport): void {
    const { link, transport } = connection.sideOf(departed);
    const nowMs = this.#clock.now();
    const direction = this.#direction(
      transport.nodeId,
      connection.otherSideOf(departed).transport.nodeId,
    );
    if (direction.blocked) return this.#breakAfterSilence(connection, () => true);
    const atMs = Math.max(link.emptyAtMs, direction.arrivalMs(nowMs, 0), direction.cloggedUntilMs);
    this.#clock.setTimer(atMs - nowMs, () =>
      this.#break(connection, `${transport.nodeId} stopped`),
    );
  }

  #breakAfterSilence(connection: SimulatedConnection, isStillSilent: () => boolean): void {
    const { min, max } = this.#options.silenceMs;
    const { dialler, acceptor } = connection;
    const random = this.#direction(dialler.transport.nodeId, acceptor.transport.nodeId).random;
    this.#clock.setTimer(min + (max - min) * random.next(), () => {
      if (isStillSilent()) this.#break(connection, "peer stopped responding");
    });
  }

  #connectSoon(a: string, b: string): void {
    if (!this.#canConnect(a, b)) return;
    const ms = a === b ? 0 : this.#options.connectMs;
    if (ms === 0) return this.#connect(a, b);
    this.#clock.setTimer(ms, () => {
      const dialler = this.#transports.get(a);
      const acceptor = this.#transports.get(b);
      // A paused process accepts no connection until it resumes.
      dialler?.program.enter(() => acceptor?.program.enter(() => this.#connect(a, b)));
    });
  }

  #canConnect(a: string, b: string): boolean {
    const dialler = this.#transports.get(a);
    const acceptor = this.#transports.get(b);
    if (!dialler || !acceptor || this.#direction(a, b).blocked) return false;
    if (this.#direction(b, a).blocked) return false;
    const current = this.#connections.get(pair(a, b));
    return !current?.dialler.isOpen || !current.acceptor.isOpen;
  }

  #connect(a: string, b: string): void {
    if (!this.#canConnect(a, b)) return;
    const stale = this.#connections.get(pair(a, b));
    if (stale) this.#close(stale, "the peer's process restarted");
    const dialler = this.#transports.get(a)!;
    const acceptor = this.#transports.get(b)!;
    const links = { forward: this.#direction(a, b), back: this.#direction(b, a) };
    this.#connections.set(
      pair(a, b),
      new SimulatedConnection(dialler, acceptor, links, this.#clock),
    );
    if (a === b) return;
    this.#trace.record(a, "connected", b);
    dialler.sessionContext.handlers.emitPeer(b, "up");
    acceptor.sessionContext.handlers.emitPeer(a, "up");
  }

  #break(connection: SimulatedConnection, reason: string): void {
    const a = connection.dialler.transport.nodeId;
    const b = connection.acceptor.transport.nodeId;
    if (this.#connections.get(pair(a, b)) !== connection) return;
    this.#close(connection, reason);
    this.#connectSoon(a, b);
  }

  #close(connection: SimulatedConnection, reason: string): void {
    const { dialler, acceptor } = connection;
    this.#remove(connection);
    this.#trace.record(dialler.transport.nodeId, "disconnected", acceptor.transport.nodeId);
    this.#closeSide(connection, dialler, reason);
    this.#closeSide(connection, acceptor, reason);
  }

  #closeSide(connection: SimulatedConnection, side: Side, reason: string): void {
    if (!side.isOpen) return;
    const { nodeId } = connection.otherSideOf(side.transport).transport;
    connection.close(side, new TransportError("connection-lost", `${nodeId}: ${reason}`));
    side.enter(() => side.transport.sessionContext.handlers.emitPeer(nodeId, "down"));
  }

  #remove({ dialler, acceptor }: SimulatedConnection): void {
    this.#connections.delete(pair(dialler.transport.nodeId, acceptor.transport.nodeId));
  }

  #isCut(a: string, b: string): boolean {
    return this.#direction(a, b).blocked && this.#direction(b, a).blocked;
  }

  #direction(from: string, to: string): Direction {
    const name = JSON.stringify([from, to]);
    return this.#directions.getOrInsertComputed(
      name,
      () => new Direction(from, to, () => this.#options, this.#random.fork(name), this.#trace),
    );
  }
}

function pair(a: string, b: string): string {
  return a < b ? `${a.length}:${a}${b}` : `${b.length}:${b}${a}`;
}

function unreachable(reason: string, options: ErrorOptions): Route {
  const fail = (): never => {
    throw new TransportError("unreachable", reason, options);
  };
  return { send: () => false, request: fail, openStream: fail };
}
