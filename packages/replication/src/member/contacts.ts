import { type Clock, pause, type Timer } from "@quorate/runtime";
import { TransportError } from "@quorate/transport";
import { parseAddress } from "@quorate/transport/tcp";
import { messageOf } from "@quorate/runtime/options/internal";
import { isAddress, LOCAL_ADDRESS } from "../identity/member-address.ts";
import {
  allMembers,
  type ClusterKey,
  type ClusterView,
  decodeView,
  describeMismatch,
  MAX_ATTEMPT_MS,
  VIEW_PROTOCOL,
} from "./member-protocol.ts";
import type { MemberTransport } from "./member-transport.ts";

/**
 * A node is dialed for this long after it was last needed, so that requests in flight can finish.
 */
const RETAIN_MS = MAX_ATTEMPT_MS + 5_000;
/** Upper bound on the nodes that are dialed. Further addresses are ignored until some expire. */
const MAX_CONTACTS = 256;
/** After one seed has named a leader, the others have this long to contradict it. */
const SEED_GRACE_MS = 500;
/** A node's advertised address has this long to respond before its seed is used instead. */
const ADVERTISED_GRACE_MS = 250;

/** The result of asking several nodes for their view of the cluster. */
export interface Survey {
  /** The responses, by the responder's address. */
  readonly views: ReadonlyMap<string, ClusterView>;
  /** One sentence for each node that did not respond. */
  readonly problems: readonly string[];
  /** Every node rejected the handshake, as for a wrong cluster name. A retry would not help. */
  readonly isRefused: boolean;
}

/** The nodes that a member or a client dials, and the queries that discover more of them. */
export class Contacts {
  readonly #transport: MemberTransport;
  readonly #clock: Clock;
  readonly #timeoutMs: number;
  readonly #lastNeededMs = new Map<string, number>();
  /**
   * Maps an advertised address that does not reach its node to the seed that does, such as a
   * published port of a container.
   */
  readonly #routes = new Map<string, string>();

  /** @param timeoutMs Timeout for one query. */
  constructor(transport: MemberTransport, clock: Clock, timeoutMs: number) {
    this.#transport = transport;
    this.#clock = clock;
    this.#timeoutMs = timeoutMs;
  }

  get addresses(): string[] {
    return [...this.#lastNeededMs.keys()];
  }

  has(address: string): boolean {
    return this.#lastNeededMs.has(address);
  }

  /** Starts dialing these nodes, or continues to. */
  dial(addresses: Iterable<string>): void {
    for (const address of addresses) {
      if (address === this.#transport.nodeId || address === LOCAL_ADDRESS) continue;
      if (!this.#lastNeededMs.has(address)) {
        if (this.#lastNeededMs.size >= MAX_CONTACTS || !isAddress(address)) continue;
        this.#transport.addPeer?.(address, parseAddress(this.#routes.get(address) ?? address));
      }
      this.#lastNeededMs.set(address, this.#clock.now());
    }
  }

  /** Disconnects from the nodes that have not been passed to `dial` recently. */
  prune(): void {
    for (const [address, neededMs] of this.#lastNeededMs) {
      if (this.#clock.now() - neededMs <= RETAIN_MS) continue;
      this.#lastNeededMs.delete(address);
      this.#routes.delete(address);
      this.#transport.removePeer?.(address);
    }
  }

  /** Connects to `address` and returns the name of the node there. */
  async identify(address: string): Promise<string> {
    if (!this.#transport.identify) return address;
    return this.#transport.identify(parseAddress(address));
  }

  /**
   * Queries the nodes at addresses that a user gave, which may differ from the addresses that the
   * nodes advertise. Resolves when all have responded, or shortly after a view names a leader.
   */
  discover(seeds: readonly string[]): Promise<Survey> {
    return this.#collect(
      seeds,
      () => true,
      async (seed) => {
        // Saves a handshake on each retry, which matters when the nodes are overloaded.
        if (this.#lastNeededMs.has(seed)) return seed;
        const name = await this.identify(seed);
        if (name === this.#transport.nodeId) throw new Error("the address belongs to this node");
        if (!isAddress(name)) throw new Error("the node there was not started from an address");
        if (name !== seed && !this.#routes.has(name)) await this.#route(name, seed);
        this.dial([name]);
        return name;
      },
      SEED_GRACE_MS,
    );
  }

  /**
   * Queries the nodes that are being dialed. Resolves as soon as one names a leader of `cluster`.
   */
  findLeader(cluster: ClusterKey): Promise<Survey> {
    const isOwn = (peer: string, view: ClusterView): boolean =>
      !describeMismatch(cluster, peer, view);
    return this.#collect(this.addresses, isOwn, (address) => address);
  }

  /** Queries nodes that are dialed or connected, and waits for each to respond or time out. */
  survey(addresses: readonly string[] = this.addresses): Promise<Survey> {
    return this.#collect(
      addresses,
      () => false,
      (address) => address,
    );
  }

  /** Dials the leader and the members that `view` lists. */
  follow(view: ClusterView): void {
    this.dial(allMembers(view));
    if (view.leader !== undefined) this.dial([view.leader]);
  }

  async #collect(
    addresses: readonly string[],
    stopAtLeader: (peer: string, view: ClusterView) => boolean,
    nameOf: (address: string) => Promise<string> | string,
    graceMs = 0,
  ): Promise<Survey> {
    const views = new Map<string, ClusterView>();
    const problems: string[] = [];
    let refusals = 0;
    let grace: Timer | undefined;
    await new Promise<unknown>((resolve) => {
      const queries = addresses.map(async (address) => {
        try {
          const name = await nameOf(address);
          const view = await this.#view(name);
          views.set(name, view);
          if (view.leader === undefined || !stopAtLeader(name, view)) return;
          if (graceMs === 0) resolve(undefined);
          else grace ??= this.#clock.setTimer(graceMs, () => resolve(undefined));
        } catch (error) {
          problems.push(`${address}: ${messageOf(error)}`);
          if (error instanceof TransportError && error.code === "refused") refusals++;
        }
      });
      void Promise.all(queries).then(resolve);
    });
    grace?.cancel();
    const isRefused = refusals > 0 && refusals === addresses.length;
    return { views: new Map(views), problems: [...problems], isRefused };
  }

  async #view(address: string): Promise<ClusterView> {
    const options = { timeoutMs: this.#timeoutMs };
    try {
      return decodeView(
        await this.#transport.request(address, VIEW_PROTOCOL, new Uint8Array(), options),
      );
    } catch (error) {
      // The seed may now lead to another node. The next discovery finds out.
      if (this.#routes.delete(address)) this.#transport.addPeer?.(address, parseAddress(address));
      throw error;
    }
  }

  /** Prefers the advertised address, because a seed may be a load balancer in front of all nodes. */
  async #route(name: string, seed: string): Promise<void> {
    let found: string | undefined;
    const identifying = this.identify(name).then(
      (node) => void (found = node),
      () => {},
    );
    await pause(this.#clock, ADVERTISED_GRACE_MS, [], identifying);
    if (found === name) return;
    this.#routes.set(name, seed);
    if (this.#lastNeededMs.has(name)) this.#transport.addPeer?.(name, parseAddress(seed));
  }
}

/** The view with a leader and the highest term. The leader's own view wins a tie. */
export function newestView(views: Iterable<[string, ClusterView]>): ClusterView | undefined {
  let newest: ClusterView | undefined;
  for (const [address, view] of views) {
    if (view.leader === undefined) continue;
    const isLeader = view.leader === address;
    if (!newest || view.term > newest.term || (view.term === newest.term && isLeader)) {
      newest = view;
    }
  }
  return newest;
}
