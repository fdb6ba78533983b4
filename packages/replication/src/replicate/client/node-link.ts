import { Backoff, type Clock, pause, type Random } from "@quorate/runtime";
import { messageOf } from "@quorate/runtime/options/internal";
import type { TraceHeaders } from "@quorate/runtime/tracing";
import { type RequestOptions, TransportError } from "@quorate/transport";
import { withTraces } from "@quorate/transport/internal";
import { wasNotSent } from "@quorate/transport/internal";
import type { MemberList } from "../../member/member-list.ts";
import {
  CLIENT_PROTOCOL,
  encode,
  EVENTS_PROTOCOL,
  type Problem,
  type QueryRequest,
  type Reply,
} from "../protocol/client-protocol.ts";
import { decodeValue } from "../state/state-codec.ts";

/** After a node has sent nothing for this long, the client moves to the next. */
const SILENCE_MS = 2_500;
const RETRY_BACKOFF = { minBackoffMs: 10, maxBackoffMs: 250 };

/** Sends a client's requests to one node, and moves to the next when that cannot serve. */
export class NodeLink {
  readonly #members: MemberList;
  readonly #clock: Clock;
  readonly #random: Random;
  readonly #stopping: AbortSignal;
  /** Why each node has failed its last attempt. */
  readonly #problems = new Map<string, Problem>();
  #node: string | undefined;
  /** The start of the first query that was aborted since an attempt last ended. */
  #unansweredSinceMs: number | undefined;

  constructor(members: MemberList, clock: Clock, random: Random, stopping: AbortSignal) {
    this.#members = members;
    this.#clock = clock;
    this.#random = random;
    this.#stopping = stopping;
  }

  /** One sentence for each node that could not serve its last request. */
  explain(): string[] {
    const current = [...this.#problems].filter(([node]) => this.#members.addresses.includes(node));
    return current.map(([node, { message }]) => `${node}: ${message}`);
  }

  /** The reason for a timeout. It has the nodes' code if they all report the same. */
  get problem(): Problem {
    const codes = new Set(this.#members.addresses.map((node) => this.#problems.get(node)?.code));
    const [code = "unavailable"] = codes.size === 1 ? codes : [];
    return { code, message: this.explain().join("; ") || "no node has responded in time" };
  }

  /** The node that gets the next request. */
  get node(): string | undefined {
    return this.#node;
  }

  get nodeCount(): number {
    return this.#members.addresses.length;
  }

  /**
   * Called when a caller aborts a query. Moves to the next node after `SILENCE_MS` without a reply,
   * which no request would detect if callers abort each one sooner.
   */
  queryAborted(startedMs: number): void {
    this.#unansweredSinceMs ??= startedMs;
    if (this.#clock.now() - this.#unansweredSinceMs < SILENCE_MS) return;
    this.#unansweredSinceMs = this.#clock.now();
    this.leave(this.#node);
  }

  /** Moves to the next node, unless the link has already left this one. */
  leave(node: string | undefined): void {
    const all = this.#members.addresses;
    if (node && this.#node === node) this.#node = all[(all.indexOf(node) + 1) % all.length];
  }

  /** Returns a function that waits before a retry, for longer each time. */
  retries(): () => Promise<void> {
    let backoff: Backoff | undefined;
    return () => {
      backoff ??= new Backoff(RETRY_BACKOFF, this.#random);
      return pause(this.#clock, backoff.next(), [this.#stopping]);
    };
  }

  /** Makes one attempt, which waits up to `maxTimeoutMs` for a live node. Never rejects. */
  send(
    request: Uint8Array,
    maxTimeoutMs: number,
    signal?: AbortSignal,
    batch?: readonly (TraceHeaders | undefined)[],
  ): Promise<Reply> {
    const options = { maxTimeoutMs: Math.max(SILENCE_MS, maxTimeoutMs), ...(signal && { signal }) };
    return this.#sendTo(
      this.#currentNode(),
      request,
      batch ? withTraces(options, { batch }) : options,
    );
  }

  /** Same as `send`, for the request of a feed of topics. It also names the node. */
  async sendForEvents(request: Uint8Array): Promise<[reply: Reply, node: string]> {
    const node = this.#currentNode();
    return [await this.#sendTo(node, request, { maxTimeoutMs: Infinity }, EVENTS_PROTOCOL), node];
  }

  /**
   * Repeats a query until the signal aborts, and passes on each reply. A silent node may be busy
   * with this very query, so its request stays open while the next node is tried.
   *
   * @param onReply Can return true to end the repetition without aborting the signal, provided that
   *   no other request is open.
   */
  async query(
    request: Uint8Array,
    signal: AbortSignal,
    onReply: (reply: Reply, isOtherOpen: boolean, node: string) => boolean | void,
  ): Promise<void> {
    // The nodes that have an open request. Each gets at most one at a time.
    const asked = new Set<string>();
    let hasEnded = false;
    let next = request;
    const markAsRepeat = (): void => {
      if (next === request)
        next = encode({ ...(decodeValue(request) as QueryRequest), isRepeat: true });
    };
    const isOver = (): boolean => hasEnded || signal.aborted;
    for (const wait = this.retries(); !isOver(); await wait()) {
      const all = this.#members.addresses;
      for (let left = all.length; left > 0 && asked.has(this.#currentNode()); left--) {
        this.leave(this.#node);
      }
      const node = this.#currentNode();
      if (asked.has(node)) continue;
      asked.add(node);
      await new Promise<void>((proceed) => {
        const onSilence = (error: Error): void => {
          this.#record(node, replyFor(error));
          markAsRepeat();
          proceed();
        };
        const options = { maxTimeoutMs: Infinity, signal, onSilence };
        void this.#sendTo(node, next, options).then((reply) => {
          // The query may have exhausted the node's memory.
          if (reply.kind === "retry" && reply.mayBeApplied) markAsRepeat();
          asked.delete(node);
          hasEnded = onReply(reply, asked.size > 0, node) === true;
          proceed();
        });
      });
      if (isOver()) return;
    }
  }

  #currentNode(): string {
    const { addresses, view } = this.#members;
    // The leader needs one hop less.
    if (!addresses.includes(this.#node!))
      this.#node = addresses.find((node) => node === view.leader);
    return (this.#node ??= addresses[0] ?? "");
  }

  async #sendTo(
    node: string,
    request: Uint8Array,
    limits: RequestOptions,
    protocol: string = CLIENT_PROTOCOL,
  ): Promise<Reply> {
    const { transport } = this.#members;
    let reply: Reply;
    try {
      const options = { timeoutMs: SILENCE_MS, ...limits };
      reply = decodeValue(await transport.request(node, protocol, request, options)) as Reply;
    } catch (error) {
      reply = replyFor(error);
    }
    return limits.signal?.aborted ? reply : this.#record(node, reply);
  }

  /**
   * Records a reply, and moves to another node after a `retry`. Returns the reply, or a rejection
   * if every node has reported the same problem and it is permanent.
   */
  #record(node: string, reply: Reply): Reply {
    this.#unansweredSinceMs = undefined;
    if (reply.kind !== "retry") this.#problems.clear();
    else {
      const { problem, leader } = reply;
      this.#problems.set(node, problem);
      if (leader && !this.#problems.has(leader)) this.#node = leader;
      else this.leave(node);
      const hasSame = (other: string): boolean =>
        this.#problems.get(other)?.message === problem.message;
      if (reply.isPermanent && this.#members.addresses.every(hasSame))
        return { kind: "rejected", problem };
    }
    return reply;
  }
}

function replyFor(error: unknown): Reply {
  const code = error instanceof TransportError ? error.code : "";
  if (code === "too-large")
    return { kind: "rejected", problem: { code, message: messageOf(error) } };
  const message =
    code === "no-handler"
      ? "it is not serving clients: it is starting, stopping, or running without serveClients: true"
      : messageOf(error);
  return {
    kind: "retry",
    problem: { code: "unavailable", message },
    mayBeApplied: !wasNotSent(error),
  };
}
