import { type Duplex, PassThrough } from "node:stream";
import { finished, pipeline } from "node:stream/promises";
import { toDuplex } from "../src/tcp/to-duplex.ts";
import type { TransportStream } from "../src/transport-stream.ts";
import type { Ledger } from "./ledger.ts";
import type { RunLog } from "./run-log.ts";
import type { Setting, TcpNode } from "./tcp-node.ts";
import { type Burst, MAX_LATE_WORK_MS, type Plan } from "./tcp-plan.ts";
import { SMALL, type Traffic } from "./traffic.ts";

const PLANNED_FAILURE = "the reply has failed";
const ROW_BYTES = 40;
const SUBSCRIPTION_MS = 4_000;

type Handler = (stream: TransportStream, from: string) => Promise<void>;

/** Opens streams, bare and as duplexes, and checks what arrives and that both sides are released. */
export class StreamTraffic {
  readonly #log: RunLog;
  readonly #plan: Plan;
  readonly #ledger: Ledger;
  readonly #traffic: Traffic;
  #uploads = 0;

  constructor({ log, plan, ledger }: Setting, traffic: Traffic) {
    this.#log = log;
    this.#plan = plan;
    this.#ledger = ledger;
    this.#traffic = traffic;
  }

  serve(node: TcpNode): void {
    this.#on(node, "echo", async (stream) => {
      for await (const chunk of stream) await stream.write(chunk);
      await stream.end();
    });
    this.#on(node, "failed reply", async (stream) => {
      const duplex = toDuplex(stream);
      await readAll(duplex);
      duplex.write("the start of a reply");
      duplex.destroy(new Error(PLANNED_FAILURE));
    });
    this.#on(node, "subscription", async (stream) => {
      const duplex = toDuplex(stream);
      await readAll(duplex);
      const events = new PassThrough();
      events.write("the only event");
      await pipeline(events, duplex);
    });
  }

  /** Writes from one buffer, several writes at a time, and reads the echo. */
  async echo(node: TcpNode, to: string, { count, bytes }: Burst): Promise<void> {
    const size = Math.min(bytes, Math.ceil((50 * this.#plan.options.streamWindowBytes) / count));
    const chunks = Array.from({ length: count }, (_, at) => Buffer.alloc(size, at));
    const write = async (stream: TransportStream): Promise<void> => {
      const reused = Buffer.alloc(size);
      for (let at = 0; at < count; at += 8) {
        await Promise.all(chunks.slice(at, at + 8).map((each) => stream.write(reused.fill(each))));
      }
      await stream.end();
    };
    await this.#open(node, to, "echo", async (stream) => {
      const [echo] = await Promise.all([readAll(stream), write(stream)]);
      this.#log.check(Buffer.concat(echo).equals(Buffer.concat(chunks)), "a stream is corrupt");
      this.#log.reach("a stream was completed");
    });
  }

  /** Lets small chunks arrive between larger responses, and keeps them, read or unread. */
  async smallChunks(node: TcpNode, to: string, { consumer }: Burst): Promise<void> {
    await this.#open(node, to, "echo", async (stream) => {
      const reading = consumer === "at once" ? readAll(stream) : undefined;
      reading?.catch(() => {});
      for (let at = 0; at < 10; at++) {
        await Promise.all([
          stream.write(new Uint8Array(100)),
          this.#traffic.requests(node, to, { ...SMALL, bytes: 2_000 }),
        ]);
      }
      await stream.end();
      while (node.transport.metrics().peers[to]?.openStreams) await node.wait(500);
      const buffers = new Set((await (reading ?? readAll(stream))).map(({ buffer }) => buffer));
      const held = [...buffers].reduce((sum, { byteLength }) => sum + byteLength, 0);
      this.#log.check(held <= 2_000, `1000 bytes of a stream held ${held}`);
    });
  }

  /** Sends many small rows on three streams, to readers that work on each and may start late. */
  async rows(node: TcpNode, peer: TcpNode, { count, workMs, consumer }: Burst): Promise<void> {
    const protocol = this.#once(peer, async (stream, from) => {
      if (consumer !== "at once") await peer.wait(1_000);
      for await (const _ of stream) peer.work(Math.min(workMs, MAX_LATE_WORK_MS), from);
      await stream.end();
    });
    this.#traffic.markLoaded(node.name, peer.name);
    const send = (rows: number): Promise<void> =>
      this.#open(node, peer.name, protocol, async (stream) => {
        for (let at = 0; at < rows; at++) await stream.write(new Uint8Array(ROW_BYTES));
        await Promise.all([stream.end(), readAll(stream)]);
      });
    await Promise.all([3 * count, 2, 60].map(send));
  }

  /** Sends a topic and its end, and then waits in silence, like the server. */
  async subscription(node: TcpNode, to: string): Promise<void> {
    await this.#open(node, to, "subscription", async (stream) => {
      const duplex = toDuplex(stream).end("topic").resume();
      await Promise.race([finished(duplex), node.wait(SUBSCRIPTION_MS)]);
      duplex.destroy();
    });
  }

  /** Waits for a reply that the server aborts. */
  async failedReply(node: TcpNode, to: string): Promise<void> {
    await this.#open(node, to, "failed reply", async (stream) => {
      await readAll(toDuplex(stream).end("request")).then(
        () => this.#log.check(false, "an aborted reply has ended normally"),
        (error: Error) => {
          if (error.message !== PLANNED_FAILURE) throw error;
        },
      );
    });
  }

  /** Uploads through a duplex, and waits until it has closed. */
  async upload(node: TcpNode, peer: TcpNode, { bytes }: Burst): Promise<void> {
    const protocol = this.#once(peer, async (stream) => {
      const size = Buffer.concat(await readAll(toDuplex(stream))).length;
      this.#log.check(size === bytes, `an upload ended after ${size} of ${bytes} bytes`);
    });
    await this.#open(node, peer.name, protocol, async (stream) => {
      const duplex = toDuplex(stream);
      await pipeline([Buffer.alloc(bytes)], duplex);
      await finished(duplex);
    });
  }

  /** Writes and ends within the window, and calls `stop` without waiting for the writes. */
  async lastUpload(node: TcpNode, peer: TcpNode, stop: () => Promise<void>): Promise<void> {
    const { streamWindowBytes, maxQueuedBytesPerPeer } = this.#plan.options;
    const bytes = Math.min(streamWindowBytes, maxQueuedBytesPerPeer / 4, 200_000);
    const account = this.#ledger.account(node, peer.name);
    const upload = {};
    const protocol = this.#once(peer, async (stream) => {
      const size = Buffer.concat(await readAll(stream)).length;
      this.#log.check(size === bytes, `an upload ended after ${size} of ${bytes} bytes`);
      account.arrive(upload, peer.loop.now());
      this.#log.reach("a stream was delivered by a stop");
      await stream.end();
    });
    this.#traffic.markLoaded(node.name, peer.name);
    await this.#open(node, peer.name, protocol, async (stream) => {
      const queuedBytes = node.transport.metrics().peers[peer.name]?.queuedBytes ?? 0;
      // Behind a full queue, the writes may fail instead.
      if (node.isRunning && queuedBytes < maxQueuedBytesPerPeer / 2) account.accept(upload);
      const writes = Promise.all([stream.write(new Uint8Array(bytes)), stream.end()]);
      await Promise.all([writes, stop()]);
    });
  }

  async #open(
    node: TcpNode,
    to: string,
    protocol: string,
    use: (stream: TransportStream) => Promise<void>,
  ): Promise<void> {
    const open = async (): Promise<void> => use(await node.transport.openStream(to, protocol));
    await this.#ledger
      .account(node, to)
      .sending(() => node.await(() => this.#traffic.call(node, to, open)));
  }

  #once(node: TcpNode, handler: Handler): string {
    const protocol = `upload ${this.#uploads++}`;
    this.#on(node, protocol, handler);
    return protocol;
  }

  #on(node: TcpNode, protocol: string, handler: Handler): void {
    node.transport.onStream(protocol, (from, stream) =>
      this.#ledger.account(node, from).sending(() => node.handle(() => handler(stream, from))),
    );
  }
}

async function readAll(stream: TransportStream | Duplex): Promise<Uint8Array[]> {
  const chunks: Uint8Array[] = [];
  for await (const chunk of stream) chunks.push(chunk as Uint8Array);
  return chunks;
}
