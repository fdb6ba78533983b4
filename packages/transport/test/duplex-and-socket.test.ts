import { randomBytes } from "node:crypto";
import { EventEmitter, on, once } from "node:events";
import { connect, createServer } from "node:net";
import { PassThrough, Readable, Writable } from "node:stream";
import { finished, pipeline } from "node:stream/promises";
import { describe, expect, it, onTestFinished } from "vitest";
import { turn } from "../src/compliance/events.ts";
import { toDuplex } from "../src/tcp/index.ts";
import { tcpClient, tcpNode } from "./tcp-node.ts";

const FILE = randomBytes(300_000);
const LIKE_A_SOCKET = { allowHalfOpen: false };
const HALF_OPEN = { allowHalfOpen: true };

async function sockets(options) {
  const listener = createServer(options).listen(0, "127.0.0.1");
  await once(listener, "listening");
  const client = connect({ host: "127.0.0.1", port: listener.address().port });
  const [[server]] = await Promise.all([once(listener, "connection"), once(client, "connect")]);
  listener.close();
  const abort = (socket) => socket.resetAndDestroy();
  return { client, server, abort, loseClient: () => abort(client) };
}

async function duplexes(options) {
  const bob = tcpNode("bob");
  const accepted = Promise.withResolvers();
  bob.onStream("s", (_, stream) => accepted.resolve(stream));
  await bob.start();
  const alice = tcpClient("alice", { peers: { bob: bob.address } });
  await alice.start();
  const client = toDuplex(await alice.openStream("bob", "s"), LIKE_A_SOCKET);
  const server = toDuplex(await accepted.promise, { ...LIKE_A_SOCKET, ...options });
  return { client, server, abort: (side) => side.destroy(), loseClient: () => alice.cutOff() };
}

/** Reads with events, because a `for await` loop destroys a socket. */
async function read(side): Promise<Buffer> {
  const chunks = [];
  await once(
    side.on("data", (chunk) => chunks.push(chunk)),
    "end",
  );
  return Buffer.concat(chunks);
}

function disk(chunks = []) {
  return new Writable({ write: (chunk, _, done) => void (chunks.push(chunk), setImmediate(done)) });
}

async function transfer(from, to): Promise<void> {
  const chunks = [];
  await Promise.all([pipeline([FILE], from), pipeline(to, disk(chunks))]);
  expect(Buffer.concat(chunks).equals(FILE)).toBe(true);
}

async function turns(count: number): Promise<void> {
  for (let at = 0; at < count; at++) await turn();
}

/** Returns the pipeline of the server, which has sent one event and waits for the next. */
async function subscribe({ client, server }) {
  client.end("topic");
  expect(String(await read(server))).toBe("topic");
  const events = new PassThrough();
  events.write("event");
  const outcome = Promise.allSettled([pipeline(events, server)]);
  await once(client, "data");
  return { events, outcome };
}

/** The events are those of the client and of the server, in order. */
const SCENARIOS = [
  {
    name: "an upload",
    run: ({ client, server }) => transfer(client, server),
    events: ["finish end close", "end finish close"],
  },
  {
    name: "a download",
    run: ({ client, server }) => transfer(server, client),
    events: ["end finish close", "finish end close"],
  },
  {
    name: "a download by name",
    options: HALF_OPEN,
    async run({ client, server }) {
      client.end("name");
      await read(server);
      await transfer(server, client);
    },
    events: ["finish end close", "end finish close"],
  },
  {
    name: "requests and replies",
    async run({ client, server }) {
      server.pipe(server);
      for (const request of ["one", "two"]) {
        client.write(request);
        expect(String(await once(client, "data"))).toBe(request);
      }
      client.end();
    },
    events: ["finish end close", "end finish close"],
  },
  {
    name: "a reply long after a half-close",
    options: HALF_OPEN,
    async run({ client, server }) {
      await transfer(client, server);
      await turns(20);
      server.end("stored");
      expect(String(await read(client))).toBe("stored");
    },
    events: ["finish end close", "end finish close"],
  },
  {
    name: "a subscription that the server ends",
    options: HALF_OPEN,
    async run(pair) {
      const { events, outcome } = await subscribe(pair);
      events.end();
      expect(await outcome).toMatchObject([{ status: "fulfilled" }]);
    },
    events: ["finish end close", "end finish close"],
  },
  {
    name: "a subscription whose client is lost between events",
    options: HALF_OPEN,
    async run(pair) {
      const { events, outcome } = await subscribe(pair);
      pair.loseClient();
      for (; !events.destroyed; await turn()) events.write("event");
      expect(await outcome).toMatchObject([{ status: "rejected" }]);
    },
    events: [/^finish (error )?close$/, "end error close"],
  },
  {
    name: "an abort by the client",
    run: ({ client, abort }) => abort(client),
    events: ["close", "error close"],
  },
  {
    name: "an abort by the server",
    run: ({ server, abort }) => abort(server),
    events: ["error close", "close"],
  },
  {
    name: "a connection that is lost during an upload",
    async run({ client, server, loseClient }) {
      client.write("first part");
      await once(server, "data");
      const stored = pipeline(server, disk());
      loseClient();
      await expect(stored).rejects.toThrow(/ECONNRESET|lost/);
    },
    events: [/^(error )?close$/, "error close"],
  },
  {
    name: "a reader that stalls and resumes",
    async run({ client, server }) {
      let written = 0;
      const source = new Readable({ read: () => void (written++, source.push(FILE)) });
      source.pipe(client);
      await turns(1_000);
      expect(written).toBeLessThan(100);
      expect(client.writableNeedDrain).toBe(true);
      const reading = read(server);
      await once(client, "drain");
      source.unpipe(client);
      client.end();
      expect((await reading).length % FILE.length).toBe(0);
    },
    events: ["finish end close", "end finish close"],
  },
];

/** The reference lists each of these. */
const DIFFERENCES = [
  {
    name: "destroy() aborts, and is no end of the data",
    run: ({ client }) => client.destroy(),
    socket: ["close", "end finish close"],
    duplex: ["close", "error close"],
  },
  {
    name: "a side that has written stays open after the end of its input",
    async run({ client, server }) {
      client.write("name");
      await once(server, "data");
      await transfer(server, client);
      await turns(20);
      client.destroy();
    },
    socket: ["end finish close", "finish end close"],
    duplex: ["end close", "finish error close"],
  },
  {
    name: "an empty input that nothing reads does not end the output",
    async run({ client, server }) {
      client.end();
      await turns(200);
      server.destroy();
    },
    socket: ["finish end close", "end finish close"],
    duplex: ["finish error close", "close"],
  },
  {
    name: "a for await loop leaves the output open",
    options: HALF_OPEN,
    async run({ client, server }) {
      client.end("request").resume();
      for await (const chunk of server) expect(String(chunk)).toBe("request");
      if (!server.destroyed) server.end("reply");
    },
    socket: ["finish end close", /^end (error )?close$/],
    duplex: ["finish end close", "end finish close"],
  },
  {
    name: "a lost connection reaches an idle writer",
    options: HALF_OPEN,
    async run(pair, kind) {
      const { outcome } = await subscribe(pair);
      pair.loseClient();
      if (kind === "socket") await turns(200).then(() => pair.server.end().destroy());
      else expect(await outcome).toMatchObject([{ reason: { code: "stream-reset" } }]);
    },
    socket: ["finish close", "end close"],
    duplex: ["finish error close", "end error close"],
  },
];

describe.each([
  ["socket", sockets],
  ["duplex", duplexes],
])("a %s", (kind, create) => {
  it.each([...SCENARIOS, ...DIFFERENCES])("emits the expected events: $name", async (scenario) => {
    const pair = await create(scenario.options ?? {});
    const sides = [pair.client, pair.server].map((side) => {
      const seen = [];
      onTestFinished(() => void side.destroy());
      for (const name of ["end", "finish", "error"]) side.on(name, () => seen.push(name));
      return new Promise((resolve) =>
        side.on("close", () => resolve([...seen, "close"].join(" "))),
      );
    });
    await scenario.run(pair, kind);
    expect(await Promise.all(sides)).toEqual(
      (scenario.events ?? scenario[kind]).map((each) =>
        each instanceof RegExp ? expect.stringMatching(each) : each,
      ),
    );
  });
});

describe("a duplex whose connection is lost after the end of its input", () => {
  async function lostAfterInput() {
    const pair = await duplexes(HALF_OPEN);
    await pipeline(["all"], pair.client);
    await turn();
    pair.loseClient();
    return pair.server;
  }

  it("lets a pipeline store the input, and then closes with the error", async () => {
    const server = await lostAfterInput();
    const chunks = [];
    const slowDisk = new Writable({
      write: (chunk, _, done) => (chunks.push(chunk), done()),
      final: (done) => void finished(server).catch(() => setImmediate(done)),
    });
    await pipeline(server, slowDisk);
    expect([String(chunks), server.closed]).toEqual(["all", true]);
    expect(server.errored).toMatchObject({ code: "stream-reset" });
  });

  it("emits the error at a later write", async () => {
    const server = await lostAfterInput();
    await once(server.resume(), "close");
    server.write("reply");
    expect(await once(server, "error")).toMatchObject([{ code: "stream-reset" }]);
  });

  async function lostAfterEmptyInput(options) {
    const pair = await duplexes(options);
    await once(pair.client.end(), "finish");
    await turn();
    pair.loseClient();
    await turns(200);
    return pair.server;
  }

  it.each([{}, HALF_OPEN])("lets a late reader see an empty input, with %j", async (options) => {
    expect(await read(await lostAfterEmptyInput(options))).toHaveLength(0);
  });

  it("fails an idle source, although nothing reads the empty input", async () => {
    const sent = pipeline(new PassThrough(), await lostAfterEmptyInput({}));
    await expect(sent).rejects.toMatchObject({ code: "stream-reset" });
  });

  const copy = async function* (chunks) {
    yield* chunks;
  };

  it.each([[[]], [[copy]]])(
    "keeps the input for a late pipeline, although a source is piped in (%#)",
    async (stages) => {
      const server = await lostAfterInput();
      new PassThrough().pipe(server);
      await turns(200);
      const chunks = [];
      await pipeline([server, ...stages, disk(chunks)]);
      expect(String(chunks)).toBe("all");
    },
  );

  it("aborts a generator that waits for its next event", async () => {
    const { client, server, loseClient } = await duplexes(HALF_OPEN);
    client.end("topic");
    await read(server);
    const sent = pipeline(async function* ({ signal }) {
      yield* on(new EventEmitter(), "event", { signal });
    }, server);
    loseClient();
    await expect(sent).rejects.toMatchObject({ code: "stream-reset" });
  });
});

it.each(["end", "close"])(
  "a duplex that has closed unread gives a late reader its %s",
  async (event) => {
    const { client, server } = await duplexes({});
    await Promise.all([transfer(client, server), once(client, "close")]);
    expect(await once(client.resume(), event)).toEqual([]);
  },
);
