import { Backoff, type Clock, pause, type Random } from "@quorate/runtime";
import { messageOf } from "@quorate/runtime/options";
import { TransportError } from "@quorate/transport";
import type { MemberList } from "../../member/member-list.ts";
import { decodeValue } from "../state/state-codec.ts";
import { ATTEMPT_MS, CLIENT_PROTOCOL, type Problem, type Reply } from "./protocol.ts";

/** After these transport errors, the node has not seen the request. */
const NOT_SENT = new Set(["unknown-peer", "unreachable", "refused", "overloaded", "no-handler"]);
/** Time for a reply to arrive after the node's own limit. */
const REPLY_MARGIN_MS = 500;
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

  /** Makes one attempt. Never rejects. */
  async send(request: Uint8Array): Promise<Reply> {
    const { addresses, view, transport } = this.#members;
    // The leader needs one hop less.
    if (!addresses.includes(this.#node!))
      this.#node = addresses.find((node) => node === view.leader);
    const node = (this.#node ??= addresses[0] ?? "");
    let reply: Reply;
    try {
      const options = { timeoutMs: ATTEMPT_MS + REPLY_MARGIN_MS };
      reply = decodeValue(
        await transport.request(node, CLIENT_PROTOCOL, request, options),
      ) as Reply;
    } catch (error) {
      reply = replyFor(error);
    }
    if (reply.kind !== "retry") this.#problems.clear();
    else {
      const { problem } = reply;
      this.#problems.set(node, problem);
      this.leave(node);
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
    code === "no-handler" ? "it was not started with serveClients: true" : messageOf(error);
  return {
    kind: "retry",
    problem: { code: "unavailable", message },
    mayBeApplied: !NOT_SENT.has(code),
  };
}
