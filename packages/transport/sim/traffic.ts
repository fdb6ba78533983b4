import { TransportError } from "../src/transport-error.ts";
import type { Ledger } from "./ledger.ts";
import type { RunLog } from "./run-log.ts";
import { MAX_ITERATION_MS, type Setting, type TcpNode } from "./tcp-node.ts";
import { type Burst, NAMES, type Plan } from "./tcp-plan.ts";

const PATIENT = { timeoutMs: 2_000, maxTimeoutMs: 600_000 };
export const SMALL: Burst = { count: 1, bytes: 4, workMs: 0, consumer: "at once" };
/** After these errors, the handler has not run and never will. */
const SAFE_TO_RETRY = new Set(["overloaded", "unreachable", "unknown-peer", "no-handler"]);
/** A consumer with several layers of asynchronous functions takes this many microtasks. */
const AWAIT_DEPTH = 10;
const HANDLER_WAIT_MS = 800;

interface Payload extends Burst {
  readonly id: number;
  readonly sender: TcpNode;
  readonly to: string;
  /** Called from the listener or handler. */
  onArrival?: (receiver: TcpNode) => void;
  fate?: "handled" | "rejected";
}

/** Whether a fault may have broken the connection that a node has used since `sinceMs`. */
export type IsDisturbed = (node: TcpNode, peer: string, sinceMs: number) => boolean;

/** Sends messages and requests, and checks what arrives. */
export class Traffic {
  readonly #log: RunLog;
  readonly #plan: Plan;
  readonly #ledger: Ledger;
  readonly #isDisturbed: IsDisturbed;
  readonly #payloads: Payload[] = [];
  /** The pairs that have exchanged a burst, behind which a request may have to wait. */
  readonly #loaded = new Set<string>();

  constructor({ log, plan, ledger }: Setting, isDisturbed: IsDisturbed) {
    this.#log = log;
    this.#plan = plan;
    this.#ledger = ledger;
    this.#isDisturbed = isDisturbed;
  }

  serve(node: TcpNode): void {
    const lastIds = new Map<string, number>();
    const receive = (kind: string, from: string, bytes: Uint8Array): Payload => {
      const payload = this.#payloads[Buffer.from(bytes.subarray(0, 4)).readUInt32LE()]!;
      const route = `${kind} from ${from} to ${node.name}`;
      const isIntact = payload.sender.name === from && encode(payload).equals(bytes);
      this.#log.check(isIntact && payload.to === node.name, `a ${route} is corrupt`);
      this.#log.check(payload.id > (lastIds.get(route) ?? -1), `a ${route} is out of order`);
      this.#log.check(node.isConnectedTo(from), `a ${route} arrived after "down"`);
      lastIds.set(route, payload.id);
      this.#decide(payload, "handled");
      if (kind === "message")
        this.#ledger.account(payload.sender, node.name).arrive(payload, node.loop.now());
      this.#log.operations++;
      if (payload.consumer === "at once") node.work(payload.workMs, from);
      payload.onArrival?.(node);
      return payload;
    };
    const workLater = async ({ workMs, sender }: Payload): Promise<void> => {
      for (let depth = 0; depth < AWAIT_DEPTH; depth++) await Promise.resolve();
      node.work(workMs, sender.name);
    };
    node.transport.onMessage("message", (from, bytes) => {
      const payload = receive("message", from, bytes);
      if (payload.consumer !== "at once") void workLater(payload);
    });
    node.transport.onRequest("echo", (from, bytes) => {
      const payload = receive("request", from, bytes);
      const response = payload.responseBytes ? encodeResponse(payload) : bytes;
      if (payload.consumer === "after an await") return workLater(payload).then(() => response);
      if (payload.consumer === "late") return node.handle(() => this.#relay(node, from, response));
      return response;
    });
    node.transport.onRequest("ping", (_, bytes) => bytes);
  }

  /** `onArrival` is called from the listener of the last message but one. */
  messages(node: TcpNode, to: string, burst: Burst, onArrival?: Payload["onArrival"]): void {
    for (const payload of this.#generate(node, to, burst, onArrival)) {
      const bytes = encode(payload);
      if (node.transport.send(to, "message", bytes)) this.#ledger.account(node, to).accept(payload);
      bytes.fill(0);
    }
  }

  async requests(node: TcpNode, to: string, burst: Burst = SMALL): Promise<void> {
    await Promise.all(this.#generate(node, to, burst).map((payload) => this.#request(payload)));
  }

  /** Sends a burst, and after each of two pauses one more message. No request confirms them. */
  async notes(node: TcpNode, to: string, burst: Burst): Promise<void> {
    for (const each of [burst, SMALL, SMALL]) {
      this.messages(node, to, each);
      await node.wait(600);
    }
  }

  /** Asks for more bytes than the kernels and the peer's queue hold, if the link can carry them. */
  largeResponses(node: TcpNode, to: string, burst: Burst): Promise<void> {
    const { link, options } = this.#plan;
    const wanted = 1.5 * options.maxQueuedBytesPerPeer + link.bufferBytes;
    const bytes = Math.min(wanted, 5_000 * link.bytesPerMs, 6e6);
    const responseBytes = Math.min(bytes, options.maxMessageBytes);
    const count = Math.ceil(bytes / responseBytes);
    return this.requests(node, to, { ...burst, count, bytes: 4, workMs: 0, responseBytes });
  }

  /** Keeps a few requests and messages in flight for three seconds. */
  async load(node: TcpNode, to: string): Promise<void> {
    const untilMs = node.loop.now() + 3_000;
    while (node.isRunning && node.loop.now() < untilMs) {
      this.messages(node, to, SMALL);
      await Promise.all([this.requests(node, to), node.wait(25)]);
    }
  }

  /** Uses more protocols than a connection has numbers, each once. */
  protocols(node: TcpNode, to: string): Promise<void> {
    return this.#ledger.account(node, to).sending(async () => {
      for (let at = 0; at <= 17_000 && node.knows(to); at++) {
        node.transport.send(to, String(at), new Uint8Array());
        if (at % 1_000 > 0) continue;
        this.messages(node, to, { ...SMALL, count: 2 });
        await this.requests(node, to);
      }
    });
  }

  /** Notes that requests between two nodes may have to wait behind other work. */
  markLoaded(one: string, other: string): void {
    this.#loaded.add(one + other).add(other + one);
  }

  /** A call may fail only at a limit, or because of a fault. Returns its error. */
  async call(
    node: TcpNode,
    to: string,
    call: () => Promise<void>,
  ): Promise<TransportError | undefined> {
    if (!node.knows(to)) return undefined;
    const sinceMs = node.isConnectedTo(to) ? node.peers.get(to)!.atMs : 0;
    try {
      await call();
      return undefined;
    } catch (error) {
      if (!(error instanceof TransportError)) throw error;
      const isTurnedAway = error.message.includes("stopping");
      if (isTurnedAway) this.#log.reach("a draining node rejected a call");
      else if (error.code === "overloaded" || error.message.includes("dropped the response")) {
        this.#log.reach("a queue or table was full");
        return error;
      }
      const failure = `a call from ${node.name} to a live peer failed: ${error.message}`;
      this.#log.check(!node.isRunning || this.#isDisturbed(node, to, sinceMs), failure);
      const wasSentToNobody = node.latePeers.has(to) && error.code === "connection-lost";
      const isHarmless = !this.#plan.isGentle || wasSentToNobody || SAFE_TO_RETRY.has(error.code);
      this.#log.check(isHarmless, `a drain failed a call from ${node.name}: ${error.message}`);
      return error;
    }
  }

  /** A handler that waits, and then needs the third node. */
  async #relay(node: TcpNode, from: string, bytes: Uint8Array): Promise<Uint8Array> {
    await node.wait(HANDLER_WAIT_MS);
    const third = NAMES.find((name) => name !== from && name !== node.name)!;
    if (!node.isConnectedTo(third) || !this.#plan.isGentle) return bytes;
    await node.transport.request(third, "ping", new Uint8Array(), PATIENT).catch((error) => {
      const { code, message } = error as TransportError;
      this.#log.check(SAFE_TO_RETRY.has(code), `a drain failed a handler's call: ${message}`);
    });
    return bytes;
  }

  #generate(
    sender: TcpNode,
    to: string,
    burst: Burst,
    onArrival?: Payload["onArrival"],
  ): Payload[] {
    if (!sender.knows(to)) return [];
    if (burst !== SMALL) this.markLoaded(sender.name, to);
    return Array.from({ length: burst.count }, (_, at) => {
      const payload: Payload = { ...burst, id: this.#payloads.length, sender, to };
      if (onArrival && at === Math.max(0, burst.count - 2)) payload.onArrival = onArrival;
      this.#payloads.push(payload);
      return payload;
    });
  }

  async #request(payload: Payload): Promise<void> {
    const { sender, to } = payload;
    const startMs = sender.loop.now();
    const wasConnected = sender.isConnectedTo(to);
    const account = this.#ledger.account(sender, to);
    const { sent } = account;
    const weight =
      payload.bytes > SMALL.bytes || payload.workMs > 0 || payload.responseBytes ? 1 : 0;
    account.pendingRequests += weight;
    const error = await this.call(sender, to, async () => {
      const response = await sender.transport.request(to, "echo", encode(payload), PATIENT);
      this.#log.check(encodeResponse(payload).equals(response), "a response is corrupt");
      account.confirmed = Math.max(account.confirmed, sent);
      const ms = Math.round(sender.loop.now() - startMs);
      if (ms > PATIENT.timeoutMs) this.#log.reach("a request outlasted its timeoutMs");
      if (!wasConnected || this.#loaded.has(sender.name + to)) return;
      const failure = `streams or other peers delayed a request from ${sender.name} to ${to} by ${ms} ms`;
      this.#log.check(ms < 3 * MAX_ITERATION_MS, failure);
    });
    account.pendingRequests -= weight;
    if (error && SAFE_TO_RETRY.has(error.code)) this.#decide(payload, "rejected");
  }

  #decide(payload: Payload, fate: NonNullable<Payload["fate"]>): void {
    this.#log.check(!payload.fate, "a request ran, although its error says that a retry is safe");
    payload.fate = fate;
  }
}

function encodeResponse(payload: Payload): Buffer {
  return encode({ ...payload, bytes: payload.responseBytes ?? payload.bytes });
}

function encode({ id, bytes }: Payload): Buffer {
  const encoded = Buffer.alloc(bytes, `payload ${id},`);
  encoded.writeUInt32LE(id);
  return encoded;
}
