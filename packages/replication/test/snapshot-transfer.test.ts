import { crc32 } from "node:zlib";
import { type Random, seededRandom, systemClock } from "@quorate/runtime";
import { MemoryFileSystem, VirtualClock } from "@quorate/runtime/testing";
import {
  createMemoryNetwork,
  type Transport,
  TransportError,
  type TransportStream,
} from "@quorate/transport";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { type SnapshotOffer, SnapshotTransfer } from "../src/driver/snapshot/snapshot-transfer.ts";
import { SnapshotStore } from "../src/driver/snapshot/snapshot-store.ts";
import { Throttle } from "../src/driver/snapshot/throttle.ts";

const POSITION = { index: 7, term: 1 };
const PROTOCOL = "snapshots";
const PIECE_BYTES = 10_000;
const PIECES = 100;
const BODY_BYTES = PIECES * PIECE_BYTES;
const DIRECTORY = "/data";

interface Sender {
  /** Resolves to the number of bytes that the receiver already had. */
  readonly send: (term: number) => Promise<number>;
  readonly disk: MemoryFileSystem;
  readonly store: SnapshotStore;
}

/** One node that receives snapshots, and others that send them. */
class Nodes {
  readonly taken: SnapshotOffer[] = [];
  readonly disk = new MemoryFileSystem();
  /** A snapshot that fits in the window would arrive whole before a cut. */
  readonly #network = createMemoryNetwork({ streamWindowBytes: BODY_BYTES / 4 });
  readonly #transports = new Map<string, Transport>();

  /** Starts a node on its existing disk. */
  async receiver(): Promise<SnapshotStore> {
    const { store } = await this.#transfer("to", this.disk);
    return store;
  }

  async sender(
    name: string,
    body: AsyncIterable<Uint8Array> = state("a"),
    around: (stream: TransportStream) => TransportStream = (stream) => stream,
    disk: MemoryFileSystem = new MemoryFileSystem(),
  ): Promise<Sender> {
    const { transfer, store } = await this.#transfer(name, disk, around);
    if (!store.newest) await store.save(POSITION, body);
    const send = async (term: number): Promise<number> => {
      const snapshot = (await store.open())!;
      try {
        return await transfer.send("to", term, snapshot);
      } finally {
        await snapshot.close();
      }
    };
    return { send, disk, store };
  }

  /** Breaks the connection after the receiver has written the given number of pieces. */
  cutAfter(pieces: number, sender: string): void {
    let writes = 0;
    this.disk.onOperation = ({ operation }) => {
      if (operation !== "write" || ++writes !== pieces) return;
      this.disk.onOperation = () => {};
      this.#network.disconnect(sender, "to");
    };
  }

  async transport(name: string): Promise<Transport> {
    await this.stop(name);
    const transport = this.#network.transport(name);
    await transport.start();
    this.#transports.set(name, transport);
    return transport;
  }

  async stop(...names: string[]): Promise<void> {
    for (const name of names) await this.#transports.get(name)?.stop();
  }

  async stopAll(): Promise<void> {
    await this.stop(...this.#transports.keys());
  }

  async #transfer(
    name: string,
    disk: MemoryFileSystem,
    around: (stream: TransportStream) => TransportStream = (stream) => stream,
  ): Promise<{ readonly transfer: SnapshotTransfer; readonly store: SnapshotStore }> {
    const transport = await this.transport(name);
    const openStream: Transport["openStream"] = async (...call) =>
      around(await transport.openStream(...call));
    const wrapped = new Proxy(transport, {
      get: (target, key) =>
        key === "openStream" ? openStream : (Reflect.get(target, key) as unknown),
    });
    const store = new SnapshotStore(DIRECTORY, disk);
    await store.load();
    const transfer = new SnapshotTransfer({
      transport: wrapped,
      protocol: PROTOCOL,
      store,
      throttle: new Throttle(systemClock, undefined),
      taker: { wants: () => true, take: (_from, offer) => this.taken.push(offer) },
    });
    return { transfer, store };
  }
}

/** Generates a state's bytes from a seed. */
async function* state(seed: string): AsyncIterable<Uint8Array> {
  const random = seededRandom(seed);
  for (let piece = 0; piece < PIECES; piece++) yield bytesOf(random);
}

function bytesOf(random: Random): Uint8Array {
  const bytes = new Uint8Array(PIECE_BYTES);
  for (let at = 0; at < bytes.length; at++) bytes[at] = random.next() * 256;
  return bytes;
}

async function collected(chunks: AsyncIterable<Uint8Array>): Promise<Buffer> {
  const all: Uint8Array[] = [];
  for await (const chunk of chunks) all.push(chunk);
  return Buffer.concat(all);
}

async function checksumOf(chunks: AsyncIterable<Uint8Array>): Promise<number> {
  return crc32(await collected(chunks));
}

/** The checksum of the newest snapshot's body. */
async function kept(store: SnapshotStore): Promise<number> {
  const snapshot = await store.open();
  const checksum = await checksumOf(snapshot!.file.read());
  await snapshot!.close();
  return checksum;
}

describe("snapshot transfers", () => {
  let nodes: Nodes;
  beforeEach(() => void (nodes = new Nodes()));
  afterEach(() => nodes.stopAll());

  it("a sender whose file is corrupt fails, and the receiver accepts the next snapshot", async () => {
    await nodes.receiver();
    const { send, disk } = await nodes.sender("damaged");
    disk.file(`${DIRECTORY}/snapshot-7-1`).flipBit(10, 0);
    await expect(send(1)).rejects.toMatchObject({ code: "damaged" });
    const whole = await nodes.sender("whole");
    await whole.send(1);
    expect(nodes.taken).toEqual([{ term: 1, last: POSITION }]);
  });

  it("a stalled transfer blocks senders of the same term, but not of a later term", async () => {
    await nodes.receiver();
    let hasStalled = (): void => {};
    const stalled = new Promise<void>((resolve) => (hasStalled = resolve));
    const { send } = await nodes.sender("stalls", state("a"), (stream) => {
      let writes = 0;
      const write = (chunk: Uint8Array): Promise<void> => {
        if (++writes <= 3) return stream.write(chunk);
        hasStalled();
        return new Promise(() => {});
      };
      const end = (): Promise<void> => stream.end();
      const reset = (reason: string): void => stream.reset(reason);
      return { write, end, reset, [Symbol.asyncIterator]: () => stream[Symbol.asyncIterator]() };
    });
    void send(1);
    await stalled;
    const other = await nodes.sender("other");
    await expect(other.send(1)).rejects.toMatchObject({ code: "stream-reset" });
    await other.send(2);
    expect(nodes.taken).toEqual([{ term: 2, last: POSITION }]);
  });

  it("an interrupted transfer resumes, even after both sides restart", async () => {
    await nodes.receiver();
    const first = await nodes.sender("from");
    nodes.cutAfter(5, "from");
    await expect(first.send(1)).rejects.toBeInstanceOf(TransportError);
    const again = await nodes.sender("from", undefined, undefined, first.disk);
    const store = await nodes.receiver();
    expect(await again.send(1)).toBeGreaterThan(BODY_BYTES / 8);
    expect(await kept(store)).toBe(await checksumOf(state("a")));
    expect(await nodes.disk.list(DIRECTORY)).toEqual(["snapshot-7-1"]);
  });

  it("another leader resumes the transfer if it has the same bytes", async () => {
    await nodes.receiver();
    nodes.cutAfter(5, "from");
    await expect((await nodes.sender("from")).send(1)).rejects.toBeInstanceOf(TransportError);
    expect(await (await nodes.sender("next")).send(2)).toBeGreaterThan(BODY_BYTES / 8);
  });

  it("different snapshots with the same position and length are never mixed", async () => {
    const store = await nodes.receiver();
    nodes.cutAfter(5, "from");
    await expect((await nodes.sender("from")).send(1)).rejects.toBeInstanceOf(TransportError);
    expect(await (await nodes.sender("next", state("b"))).send(2)).toBe(0);
    expect(await kept(store)).toBe(await checksumOf(state("b")));
  });

  it("received bytes are compared, so snapshots with the same checksum are not mixed either", async () => {
    const store = await nodes.receiver();
    nodes.cutAfter(5, "from");
    const { send, disk } = await nodes.sender("from");
    await expect(send(1)).rejects.toBeInstanceOf(TransportError);
    const [part] = await nodes.disk.list(DIRECTORY);
    expect(part).toMatch(/^snapshot-7-1\.received-1000000-\d+\.part$/);
    // Simulates different bytes that were received under the same file name.
    for (let at = 8; at < BODY_BYTES / 8; at++)
      nodes.disk.file(`${DIRECTORY}/${part}`).flipBit(at, 2);
    expect(await (await nodes.sender("from", undefined, undefined, disk)).send(1)).toBe(0);
    expect(await kept(store)).toBe(await checksumOf(state("a")));
  });

  it("the intact prefix is reused if a crash corrupted the end of a partial file", async () => {
    await nodes.receiver();
    nodes.cutAfter(9, "from");
    const { send } = await nodes.sender("from");
    await expect(send(1)).rejects.toBeInstanceOf(TransportError);
    const [part] = await nodes.disk.list(DIRECTORY);
    const file = nodes.disk.file(`${DIRECTORY}/${part}`);
    const there = file.size - 8;
    file.flipBit(file.size - 1, 0);
    const store = await nodes.receiver();
    expect(await send(1)).toBe(Math.floor((there * 7) / 8));
    expect(await kept(store)).toBe(await checksumOf(state("a")));
  });

  it("a node retains one partial file, and deletes it when it is replaced or obsolete", async () => {
    const store = await nodes.receiver();
    const interrupted = async (name: string, seed: string): Promise<void> => {
      nodes.cutAfter(3, name);
      await expect((await nodes.sender(name, state(seed))).send(1)).rejects.toBeInstanceOf(
        TransportError,
      );
    };
    const parts = (): Promise<string[]> => nodes.disk.list(DIRECTORY);
    await interrupted("one", "a");
    const [first] = await parts();
    await interrupted("two", "b");
    expect(await parts()).toHaveLength(1);
    expect(await parts()).not.toContain(first);
    await store.reached(POSITION.index - 1);
    expect(await parts()).toHaveLength(1);
    await store.reached(POSITION.index);
    expect(await parts()).toEqual([]);
    await interrupted("three", "c");
    await store.save({ index: 8, term: 1 }, state("d"));
    expect(await parts()).toEqual(["snapshot-8-1"]);
  });

  it("a full disk retains no partial file", async () => {
    await nodes.receiver();
    const { send } = await nodes.sender("from");
    let writes = 0;
    nodes.disk.onOperation = ({ operation }) => {
      if (operation === "write" && ++writes === 5) throw new Error("ENOSPC");
    };
    await expect(send(1)).rejects.toBeInstanceOf(TransportError);
    await nodes.stop("to"); // Resolves when its streams have closed.
    expect(await nodes.disk.list(DIRECTORY)).toEqual([]);
  });
});

describe("the snapshot throttle", () => {
  it("limits the rate, with bursts of an eighth of a second", async () => {
    const clock = new VirtualClock();
    const throttle = new Throttle(clock, 80_000);
    let passed = 0;
    const passing = (async () => {
      const { signal } = new AbortController();
      for await (const { length } of throttle.pass(state("a"), signal)) passed += length;
    })();
    for (let second = 1; second <= BODY_BYTES / 80_000; second++) {
      await clock.advance(1_000);
      expect(passed).toBe(80_000 * second + 10_000);
    }
    await clock.advance(1_000);
    await passing;
    expect(passed).toBe(BODY_BYTES);
  });

  it("stops delaying once the node stops", async () => {
    const stopped = new AbortController();
    const throttle = new Throttle(new VirtualClock(), 80_000);
    const passing = collected(throttle.pass(state("a"), stopped.signal));
    stopped.abort();
    expect(await passing).toHaveLength(BODY_BYTES);
  });
});
