import type { Cell } from "./cell.ts";
import type { Reply, Request } from "./item.ts";
import type { Routes } from "./routes.ts";

/** Requests are resent without a probe while all those in flight are at most this large in sum. */
const MAX_UNPROBED_BYTES = 4_096;
/** Approximate size of a request or reply without its value. */
const ITEM_OVERHEAD_BYTES = 128;
/** A probe is a query, which every version answers. Any key works, and an unused one is cheapest. */
const PROBE_KEY = "\0probe";
const PROBES_PER_RETRANSMIT = 2;

/** A request that is overdue, but not yet known to be lost. */
interface Overdue {
  readonly request: Request;
  /** The ID of the first probe that followed it in the current stage. */
  probeId: number | undefined;
  /** Whether the first probe was answered, so that the request is no longer on its way. */
  hasLeftQueue: boolean;
}

class Peer {
  /** By request ID, and therefore limited by `maxOperations`. */
  readonly overdue = new Map<number, Overdue>();
  highestRepliedId = 0;
  nextProbeMs = 0;
}

/** The dependencies of `Retransmissions`. */
export interface RetransmissionParts {
  readonly retransmitMs: number;
  readonly routes: Pick<Routes<unknown>, "get" | "size" | "reserve">;
  readonly send: (to: string, request: Request) => void;
}

/**
 * Holds back the retransmission of a request that may only be queued on a slow link, where copies
 * would lengthen the queue until everything times out.
 *
 * Messages arrive in order, so the reply to a small probe shows that all earlier requests have
 * arrived or are lost. Their replies may still wait for the disk, and then queue in the other
 * direction. A request is therefore resent when a second, later probe has also overtaken its reply.
 */
export class Retransmissions {
  readonly #parts: RetransmissionParts;
  /** The acceptors that have overdue requests. */
  readonly #peers = new Map<string, Peer>();
  /** The largest value seen, as an estimate for replies that have not arrived. */
  #valueBytes = 0;

  constructor(parts: RetransmissionParts) {
    this.#parts = parts;
  }

  /** Records the first transmission of a request, which supersedes any other with its ID. */
  sent(request: Request): void {
    if (request.type === "accept") this.#measure(request.proposal.value);
    if (this.#peers.size === 0) return;
    for (const { overdue } of this.#peers.values()) overdue.delete(request.id);
  }

  received(from: string, reply: Reply): void {
    if (reply.type === "promise" || reply.type === "answer") this.#measure(reply.accepted?.value);
    const peer = this.#peers.get(from);
    if (!peer) return;
    peer.overdue.delete(reply.id);
    peer.highestRepliedId = Math.max(peer.highestRepliedId, reply.id);
  }

  /** Resends a request now if that is cheap, and otherwise once it is known to be lost. */
  resend(to: string, request: Request): void {
    const { routes, send } = this.#parts;
    const inFlightBytes = routes.size * (ITEM_OVERHEAD_BYTES + this.#valueBytes);
    if (inFlightBytes <= MAX_UNPROBED_BYTES) return send(to, request);
    const peer = this.#peers.getOrInsertComputed(to, () => new Peer());
    if (peer.overdue.has(request.id)) return;
    peer.overdue.set(request.id, { request, probeId: undefined, hasLeftQueue: false });
  }

  tick(nowMs: number): void {
    for (const [node, peer] of this.#peers) {
      // Probe first, so that the acceptor's disk has at least one tick before the second probe.
      if (nowMs >= peer.nextProbeMs) this.#probe(node, peer, nowMs);
      this.#resendLost(node, peer);
      if (peer.overdue.size === 0) this.#peers.delete(node);
    }
  }

  /** Discards all requests. Called when the epoch changes, because none may be sent in another. */
  clear(): void {
    this.#peers.clear();
  }

  #probe(node: string, peer: Peer, nowMs: number): void {
    const { routes, send, retransmitMs } = this.#parts;
    const id = routes.reserve();
    for (const each of peer.overdue.values()) each.probeId ??= id;
    peer.nextProbeMs = nowMs + retransmitMs / PROBES_PER_RETRANSMIT;
    send(node, { type: "query", id, key: PROBE_KEY });
  }

  #resendLost(node: string, { overdue, highestRepliedId }: Peer): void {
    for (const [id, each] of overdue) {
      const isOvertaken = each.probeId !== undefined && each.probeId <= highestRepliedId;
      if (this.#parts.routes.get(id) === undefined) {
        overdue.delete(id);
      } else if (isOvertaken && each.hasLeftQueue) {
        overdue.delete(id);
        this.#parts.send(node, each.request);
      } else if (isOvertaken) {
        each.hasLeftQueue = true;
        each.probeId = undefined;
      }
    }
  }

  #measure(cell: Cell | undefined): void {
    this.#valueBytes = Math.max(this.#valueBytes, cell?.value?.length ?? 0);
  }
}
