import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { PassThrough, Readable, Writable } from "node:stream";
import { buffer, text } from "node:stream/consumers";
import { finished, pipeline } from "node:stream/promises";
import { createGzip, gunzipSync } from "node:zlib";
import { describe, expect, it, onTestFinished } from "vitest";
import { createMemoryNetwork, type Transport, type TransportStream } from "../src/index.ts";
import { toDuplex } from "../src/tcp/index.ts";
import { tcpClient, tcpNode } from "./tcp-node.ts";

/** With so few streams, a leak makes `openStream` fail. */
const LIMITS = { streamWindowBytes: 16_384, maxStreamsPerPeer: 4 };
const DATA = randomBytes(20_000);
const ONE_WAY = { allowHalfOpen: false };
const RESET = { code: "stream-reset" };

function* endless(): Generator<Uint8Array> {
  for (;;) yield DATA;
}
async function* copy(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  yield* chunks;
}
const fullDisk = () => new Writable({ write: (_, __, done) => done(new Error("disk full")) });
const slowDisk = (chunks: Buffer[] = []) =>
  new Writable({
    highWaterMark: 1,
    write: (chunk, _, done) => void (chunks.push(chunk), setImmediate(done)),
  });

async function overTcp(): Promise<Transport[]> {
  const bob = tcpNode("bob", LIMITS);
  await bob.start();
  return [tcpClient("alice", { ...LIMITS, peers: { bob: bob.address } }), bob];
}

async function inMemory(): Promise<Transport[]> {
  const network = createMemoryNetwork(LIMITS);
  const nodes = [network.transport("alice"), network.transport("bob")];
  for (const node of nodes) onTestFinished(() => node.stop());
  return nodes;
}

describe.each([
  ["TCP", overTcp],
  ["memory", inMemory],
])("a stream over %s", (_, create) => {
  async function connect() {
    const [alice, bob] = await create();
    let accepted: TransportStream;
    bob.onStream("data", (_from, stream) => void (accepted = stream));
    bob.onRequest("echo", (_from, message) => message);
    await Promise.all([alice.start(), bob.start()]);
    return {
      alice,
      bob,
      open: async (options = {}) => [await alice.openStream("bob", "data", options), accepted],
      roundTrip: () => alice.request("bob", "echo", new Uint8Array()),
    };
  }

  /** Runs several times as many uploads and downloads as a connection may have streams. */
  async function repeat(transfer: (from: TransportStream, to: TransportStream) => Promise<void>) {
    const run = async (_value: unknown, index: number) => {
      const { open } = await connect();
      for (let count = 0; count < 30; count++) {
        const [near, far] = await open();
        await (index % 2 ? transfer(near, far) : transfer(far, near));
      }
    };
    await Promise.all(Array.from({ length: 2 }, run));
  }

  it("is released with its source when the destination fails", () =>
    repeat(async (from, to) => {
      const results = await Promise.allSettled([
        pipeline(Readable.from(endless()), toDuplex(from)),
        pipeline(toDuplex(to), fullDisk()),
      ]);
      expect(results).toMatchObject([
        { reason: { ...RESET, message: "disk full" } },
        { status: "rejected" },
      ]);
    }));

  it("fails the destination when the source fails", () =>
    repeat(async (from, to) => {
      const source = new Readable({ read: () => void source.destroy(new Error("bad sector")) });
      const results = await Promise.allSettled([
        pipeline(source, toDuplex(from)),
        pipeline(toDuplex(to), slowDisk()),
      ]);
      expect(results[1]).toMatchObject({ reason: { ...RESET, message: "bad sector" } });
    }));

  it("delivers all of a one-way pipeline, and is released", () =>
    repeat(async (from, to) => {
      const chunks: Buffer[] = [];
      await Promise.all([
        pipeline([DATA], toDuplex(from)),
        pipeline(toDuplex(to, ONE_WAY), slowDisk(chunks)),
      ]);
      expect(DATA.equals(Buffer.concat(chunks))).toBe(true);
    }));

  it("delivers all of a one-way pipeline whose sender has stopped", async () => {
    const { alice, open } = await connect();
    const [near, far] = await open();
    const duplex = toDuplex(far);
    await pipeline(["all"], toDuplex(near));
    await alice.stop();
    const chunks: Buffer[] = [];
    await pipeline(duplex, createGzip(), slowDisk(chunks));
    expect(String(gunzipSync(Buffer.concat(chunks)))).toBe("all");
  });

  it("is released after a for await loop", () =>
    repeat(async (from, to) => {
      toDuplex(from).end("all");
      expect(await text(toDuplex(to).end())).toBe("all");
    }));

  it("stops its source while the destination is stalled, and still passes on an abort", async () => {
    const { open, roundTrip } = await connect();
    const [near, far] = await open();
    const controller = new AbortController();
    let reads = 0;
    const source = new Readable({ read: () => void (reads++, source.push(DATA)) });
    const results = Promise.allSettled([
      pipeline(source, toDuplex(near), { signal: controller.signal }),
      pipeline(toDuplex(far), new Writable({ write() {} })),
    ]);
    for (let count = 0; count < 60; count++) await roundTrip();
    expect(reads).toBeLessThan(20);
    controller.abort();
    expect(await results).toMatchObject([{ reason: { name: "AbortError" } }, { reason: RESET }]);
  });

  it.each([false, true])(
    "reports a reset while idle (after the end of its input: %s)",
    async (ends) => {
      const { open, roundTrip } = await connect();
      const [near, far] = await open();
      const sent = pipeline(new PassThrough(), toDuplex(far));
      if (ends) await near.end();
      await roundTrip();
      near.reset("cancelled");
      await expect(sent).rejects.toMatchObject({ ...RESET, message: "cancelled" });
    },
  );

  it("is destroyed by the signal of openStream, and needs no error listener", async () => {
    const controller = new AbortController();
    const streams = await (await connect()).open({ signal: controller.signal });
    const [near, far] = streams.map((stream) => toDuplex(stream));
    controller.abort();
    await once(far, "error");
    await expect(finished(near)).rejects.toMatchObject(RESET);
  });

  it.each([text, (input: Readable) => pipeline(input, slowDisk())])(
    "carries a reply after a half-close (%#)",
    async (consume) => {
      const { open, roundTrip } = await connect();
      const [near, far] = await open();
      const [client, server] = [toDuplex(near), toDuplex(far)];
      await Promise.all([pipeline([DATA], client), consume(server)]);
      await roundTrip();
      await pipeline(["stored"], server);
      expect(await text(client)).toBe("stored");
      await expect.poll(() => [client.closed, server.closed]).toEqual([true, true]);
    },
  );

  it("carries the late reply of a handler, or of the callbacks that it leaves behind", async () => {
    const { alice, bob, roundTrip } = await connect();
    const reply = async (_from, stream) => {
      const duplex = toDuplex(stream);
      await pipeline(duplex, slowDisk());
      await roundTrip();
      duplex.end("stored");
    };
    bob.onStream("awaited", reply);
    bob.onStream("detached", async (from, stream) => void reply(from, stream));
    for (const protocol of ["awaited", "detached"]) {
      const client = toDuplex(await alice.openStream("bob", protocol));
      expect(await text(client.end(DATA))).toBe("stored");
    }
  });

  it.each([text, (input: Readable) => pipeline(input, slowDisk())])(
    "is released when its handler has read it and finishes without a reply (%#)",
    async (consume) => {
      const { alice, bob } = await connect();
      bob.onStream("upload", async (_from, stream) => void (await consume(toDuplex(stream))));
      for (let count = 0; count < 3 * LIMITS.maxStreamsPerPeer; count++) {
        const client = toDuplex(await alice.openStream("bob", "upload"));
        expect(await text(client.end(DATA))).toBe("");
      }
    },
  );

  it.each<[string, (stream: TransportStream) => unknown]>([
    ["awaits a pipeline", (stream) => pipeline([DATA], toDuplex(stream))],
    ["only calls pipe", (stream) => void Readable.from([DATA]).pipe(toDuplex(stream))],
    ["has no duplex", (stream) => stream.write(DATA).then(() => stream.end())],
  ])("is released after a download from a handler that %s", async (_name, handle) => {
    const { alice, bob } = await connect();
    bob.onStream("download", (_from, stream) => handle(stream));
    for (let count = 0; count < 3 * LIMITS.maxStreamsPerPeer; count++) {
      const client = toDuplex(await alice.openStream("bob", "download"));
      const closed = once(client, "close");
      const chunks: Buffer[] = [];
      await pipeline(client, slowDisk(chunks));
      await closed;
      expect(DATA.equals(Buffer.concat(chunks))).toBe(true);
    }
  });

  it("carries a whole upload to a handler that ends its output first, and reads later", async () => {
    const { alice, bob, roundTrip } = await connect();
    const queued: TransportStream[] = [];
    bob.onStream("upload", (_from, stream) => (queued.push(stream), stream.end()));
    const client = toDuplex(await alice.openStream("bob", "upload"));
    client.write("first, ");
    await once(client.resume(), "end");
    await roundTrip();
    client.end("second");
    expect(await text(queued[0])).toBe("first, second");
  });

  it.each([true, false])("carries a reply to a download (awaited: %s)", async (isAwaited) => {
    const { alice, bob, roundTrip } = await connect();
    const reply = Promise.withResolvers<string>();
    bob.onStream("download", async (_from, stream) => {
      const duplex = toDuplex(stream);
      reply.resolve(pipeline([DATA], duplex).then(() => text(duplex)));
      if (isAwaited) await reply.promise;
    });
    const client = toDuplex(await alice.openStream("bob", "download"));
    await buffer(client);
    await new Promise(setImmediate);
    await roundTrip();
    client.end("stored");
    expect(await reply.promise).toBe("stored");
  });

  it.each(["write", "end"])("throws at a %s after its automatic end", async (method) => {
    const [near, far] = await (await connect()).open();
    const server = toDuplex(far, ONE_WAY);
    await Promise.all([near.end(), text(server), text(near)]);
    expect(() => server.end()[method]("late")).toThrow(/allowHalfOpen/);
  });

  it("rejects a pipeline after its automatic end", async () => {
    const { open, roundTrip } = await connect();
    const [near, far] = await open();
    const server = toDuplex(far, ONE_WAY);
    await Promise.all([near.end(), text(server), roundTrip()]);
    await expect(pipeline(Readable.from(["late"]), server)).rejects.toThrow(/allowHalfOpen|closed/);
  });

  it.each([false, true])(
    "can be both ends of a pipeline (with a generator: %s)",
    async (hasGenerator) => {
      const [near, far] = await (await connect()).open();
      const server = toDuplex(far);
      const served = pipeline([server, createGzip(), ...(hasGenerator ? [copy] : []), server]);
      const [reply] = await Promise.all([buffer(toDuplex(near).end(DATA)), served]);
      expect(DATA.equals(gunzipSync(reply))).toBe(true);
    },
  );

  it("adapts another implementation of TransportStream", async () => {
    const [near, far] = await (await connect()).open();
    const duplex = toDuplex({
      write: (chunk) => far.write(chunk),
      end: () => far.end(),
      reset: (reason) => far.reset(reason),
      [Symbol.asyncIterator]: () => far[Symbol.asyncIterator](),
    });
    near.reset("cancelled");
    await expect(finished(duplex)).rejects.toMatchObject(RESET);
  });

  describe.each([false, true])("when disposed (as a Duplex: %s)", (isDuplex) => {
    async function sendAndDispose(stream: TransportStream): Promise<void> {
      await using own = isDuplex ? toDuplex(stream) : stream;
      if (own instanceof Readable) await pipeline(["tail"], own);
      else await Promise.all([own.write(Buffer.from("tail")), own.end()]);
    }

    it("is reset if it was not ended", async () => {
      const [near, far] = await (await connect()).open();
      await (isDuplex ? toDuplex(near) : near)[Symbol.asyncDispose]();
      await expect(text(far)).rejects.toMatchObject(RESET);
    });

    it("delivers what was ended, and is reset if the peer writes", async () => {
      const { open, roundTrip } = await connect();
      const [near, far] = await open();
      await sendAndDispose(near);
      await roundTrip();
      expect(await text(far)).toBe("tail");
      await expect(pipeline(Readable.from(endless()), toDuplex(far))).rejects.toMatchObject(RESET);
    });
  });
});
