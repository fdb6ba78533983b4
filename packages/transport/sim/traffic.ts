import { TransportError } from "../src/transport-error.ts";
import type { TransportStream } from "../src/transport-stream.ts";
import type { RunLog } from "./run-log.ts";
import { MAX_ITERATION_MS, type Setting, type TcpNode } from "./tcp-node.ts";
import type { Burst, Plan } from "./tcp-plan.ts";

const PATIENT = { timeoutMs: 2_000, maxTimeoutMs: 600_000 };
const SMALL: Burst = { count: 1, bytes: 4, workMs: 0 };

interface Payload extends Burst {
  readonly id: number;
  readonly sender: TcpNode;
  readonly to: string;
}

/** Whether a fault may have broken the connection that a node has used since `sinceMs`. */
export type IsDisturbed = (node: TcpNode, peer: string, sinceMs: number) => boolean;

/** Sends messages, requests and streams, and checks what arrives. */
export class Traffic {
  /** The accepted messages that have not arrived, and whose sender has no reason to doubt it. */
  readonly owed: Set<Payload> = new Set();
  readonly #log: RunLog;
  readonly #plan: Plan;
  readonly #isDisturbed: IsDisturbed;
  readonly #payloads: Payload[] = [];
  /** The pairs that have exchanged a burst, behind which a request may have to wait. */
  readonly #loaded = new Set<string>();

  constructor({ log, plan }: Setting, isDisturbed: IsDisturbed) {
    this.#log = log;
    this.#plan = plan;
    this.#isDisturbed = isDisturbed;
  }

  serve(node: TcpNode): void {
    const lastIds = new Map<string, number>();
    const receive = (kind: string, from: string, bytes: Uint8Array): Uint8Array => {
      const payload = this.#payloads[Buffer.from(bytes.subarray(0, 4)).readUInt32LE()]!;
      const route = `${kind} from ${from} to ${node.name}`;
      const isIntact = payload.sender.name === from && encode(payload).equals(bytes);
      this.#log.check(isIntact && payload.to === node.name, `a ${route} is corrupt`);
      this.#log.check(payload.id > (lastIds.get(route) ?? -1), `a ${route} is out of order`);
      this.#log.check(node.isConnectedTo(from), `a ${route} arrived after "down"`);
      lastIds.set(route, payload.id);
      this.owed.delete(payload);
      this.#log.operations++;
      node.loop.work(payload.workMs);
      node.servedAtMs.set(from, node.loop.now());
      return bytes;
    };
    node.transport.onMessage("message", (from, bytes) => receive("message", from, bytes));
    node.transport.onRequest("echo", (from, bytes) => receive("request", from, bytes));
    node.transport.onStream("echo", async (_, stream) => {
      for await (const chunk of stream) await stream.write(chunk);
      await stream.end();
    });
  }

  /** Notes that `sender` was told that its messages to `to` may be lost, or was killed. */
  excuse(sender: TcpNode, to?: string): void {
    for (const payload of this.owed) {
      if (payload.sender === sender && payload.to === (to ?? payload.to)) this.owed.delete(payload);
    }
  }

  messages(node: TcpNode, to: string, burst: Burst): void {
    for (const payload of this.#generate(node, to, burst)) {
      const bytes = encode(payload);
      if (node.transport.send(to, "message", bytes)) this.owed.add(payload);
      bytes.fill(0);
    }
  }

  async requests(node: TcpNode, to: string, burst: Burst = SMALL): Promise<void> {
    await Promise.all(this.#generate(node, to, burst).map((payload) => this.#request(payload)));
  }

  /** Uses more protocols than a connection has numbers, each once. */
  async protocols(node: TcpNode, to: string): Promise<void> {
    for (let at = 0; at < 17_000 && node.knows(to); at++) {
      node.transport.send(to, String(at), new Uint8Array());
      if (at % 1_000 > 0) continue;
      this.messages(node, to, { ...SMALL, count: 2 });
      await this.requests(node, to);
    }
  }

  /** Writes from one buffer, several writes at a time, and reads the echo. */
  async stream(node: TcpNode, to: string, { count, bytes }: Burst): Promise<void> {
    const size = Math.min(bytes, Math.ceil((50 * this.#plan.options.streamWindowBytes) / count));
    const chunks = Array.from({ length: count }, (_, at) => Buffer.alloc(size, at));
    const write = async (stream: TransportStream): Promise<void> => {
      const reused = Buffer.alloc(size);
      for (let at = 0; at < count; at += 8) {
        await Promise.all(chunks.slice(at, at + 8).map((each) => stream.write(reused.fill(each))));
      }
      await stream.end();
    };
    await this.#call(node, to, async () => {
      const stream = await node.transport.openStream(to, "echo");
      const [echo] = await Promise.all([readAll(stream), write(stream)]);
      this.#log.check(Buffer.concat(echo).equals(Buffer.concat(chunks)), "a stream is corrupt");
      this.#log.reach("a stream was completed");
    });
  }

  /** Lets small chunks arrive between larger responses, and reads them afterwards. */
  async unreadStream(node: TcpNode, to: string): Promise<void> {
    await this.#call(node, to, async () => {
      const stream = await node.transport.openStream(to, "echo");
      for (let at = 0; at < 10; at++) {
        await Promise.all([
          stream.write(new Uint8Array(100)),
          this.requests(node, to, { ...SMALL, bytes: 2_000 }),
        ]);
      }
      await stream.end();
      while (node.transport.metrics().peers[to]?.openStreams) await node.wait(500);
      const buffers = new Set((await readAll(stream)).map(({ buffer }) => buffer));
      const held = [...buffers].reduce((sum, { byteLength }) => sum + byteLength, 0);
      this.#log.check(held <= 2_000, `1000 unread bytes of a stream held ${held}`);
    });
  }

  #generate(sender: TcpNode, to: string, burst: Burst): Payload[] {
    if (!sender.knows(to)) return [];
    if (burst !== SMALL) this.#loaded.add(sender.name + to).add(to + sender.name);
    return Array.from({ length: burst.count }, () => {
      const payload = { ...burst, id: this.#payloads.length, sender, to };
      this.#payloads.push(payload);
      return payload;
    });
  }

  async #request(payload: Payload): Promise<void> {
    const { sender, to } = payload;
    const startMs = sender.loop.now();
    const wasConnected = sender.isConnectedTo(to);
    await this.#call(sender, to, async () => {
      const response = await sender.transport.request(to, "echo", encode(payload), PATIENT);
      this.#log.check(encode(payload).equals(response), "a response is corrupt");
      const ms = Math.round(sender.loop.now() - startMs);
      if (ms > PATIENT.timeoutMs) this.#log.reach("a request outlasted its timeoutMs");
      if (!wasConnected || this.#loaded.has(sender.name + to)) return;
      const failure = `streams or other peers delayed a request from ${sender.name} to ${to} by ${ms} ms`;
      this.#log.check(ms < 3 * MAX_ITERATION_MS, failure);
    });
  }

  /** A call may fail only at a limit, or because of a fault. */
  async #call(node: TcpNode, to: string, call: () => Promise<void>): Promise<void> {
    if (!node.knows(to)) return;
    const sinceMs = node.isConnectedTo(to) ? node.peers.get(to)!.atMs : 0;
    try {
      await call();
    } catch (error) {
      if (!(error instanceof TransportError)) throw error;
      if (error.code === "overloaded") return this.#log.reach("a queue or table was full");
      const failure = `a call from ${node.name} to a live peer failed: ${error.message}`;
      this.#log.check(!node.isRunning || this.#isDisturbed(node, to, sinceMs), failure);
    }
  }
}

function encode({ id, bytes }: Payload): Buffer {
  const encoded = Buffer.alloc(bytes, `payload ${id},`);
  encoded.writeUInt32LE(id);
  return encoded;
}

async function readAll(stream: TransportStream): Promise<Uint8Array[]> {
  const chunks: Uint8Array[] = [];
  for await (const chunk of stream) chunks.push(chunk);
  return chunks;
}
