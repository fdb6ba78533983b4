import { startLocalKv } from "@quorate/kv/local";
import { createMessageQueue, PermanentJobError } from "@quorate/message-queue";
import { queueBackup } from "@quorate/message-queue/backup/internal";
import { seededRandom, systemClock } from "@quorate/runtime";
import { MemoryFileSystem } from "@quorate/runtime/testing";
import { createMemoryNetwork } from "@quorate/transport";
import { mkdtemp, readFile, rm, truncate } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { BackupWriter, type WriterOptions } from "../src/nodes/backup/backup-writer.ts";
import { Catalog } from "../src/nodes/backup/catalog.ts";
import { ConnectedCluster } from "../src/nodes/backup/connected-cluster.ts";
import { openPlace } from "../src/nodes/backup/place.ts";
import { GRACE_MS } from "../src/nodes/backup/prune-backups.ts";
import type { RestorePoint } from "../src/nodes/backup/restore-point.ts";
import { sectionsOf } from "../src/nodes/backup/sections.ts";

const DAY_MS = 86_400_000;
const WORK = { group: "g", attempts: 2, backoffMs: DAY_MS, maxBackoffMs: DAY_MS, onWarning() {} };
const upTo = (length: number) => Array.from({ length }, (_, at) => at);

/** Returns a queue's state without the topic IDs, which a restore changes. */
async function stateOf(queue) {
  const state: any = await queueBackup(queue).capture();
  const names = new Map<string, string>(state.topics.map(({ id, name }) => [id, name]));
  return JSON.parse(JSON.stringify(state).replaceAll(/[\da-f]{32}/g, (id) => names.get(id)!));
}

/** Starts a cluster whose queue has delayed jobs, and observes the calls of its backups. */
async function startCluster(jobs: number) {
  const network = createMemoryNetwork();
  const [node, transport] = [network.transport("n1"), network.transport("gateway")];
  await Promise.all([node.start(), transport.start()]);
  const dependencies = { transport: node, fileSystem: new MemoryFileSystem() };
  const startQueue = () => createMessageQueue({ directory: "/q", voters: ["n1"] }, dependencies);
  const local = await startLocalKv();
  const coordination = await local.client();
  const place = await openPlace(await mkdtemp(join(tmpdir(), "backups-")));
  const config = { get: async () => ({}), replace: async () => {} };
  const clients = { known: { transport, ids: () => ["n1"] }, coordination, config };
  const sections = await sectionsOf(clients as never, { queue: true });
  const data = { shards: new Map(), coordination, sections: async () => sections };
  const cluster = {
    place,
    /** How far the writers' clock is ahead. */
    skippedMs: 0,
    writer: (options?: WriterOptions) =>
      new BackupWriter(cluster.backup, place, options, {
        ...systemClock,
        wallTime: () => systemClock.wallTime() + cluster.skippedMs,
      }),
    backup: new ConnectedCluster(data),
    queue: await startQueue(),
    /** The bytes that the queue had sent when the stores were last read. */
    bytesInCut: 0,
    /** Runs before each call to the queue, and may return another name for it. */
    beforeCall: (_name: string): unknown => {},
    topic: () => cluster.queue.topic("t"),
    async restartQueue() {
      await cluster.queue.close();
      cluster.queue = await startQueue();
    },
    /** Runs a worker until it has read every job, and has run those that are due. */
    async work() {
      const worker = cluster.topic().work(WORK, async ({ value }) => {
        if (value === "retried") throw new Error(value);
        if (value === "dead") throw new PermanentJobError(value);
      });
      await vi.waitFor(
        async () => {
          const [{ end }] = (await cluster.queue.describeTopic("t")).offsets;
          expect(await cluster.queue.lag("g")).toMatchObject([{ offset: end }]);
          expect(await cluster.topic().jobs({ group: "g" }).counts()).toMatchObject({
            waiting: 0,
            running: 0,
          });
        },
        { timeout: 60_000, interval: 5 },
      );
      await worker.stop();
    },
    async add(options?: WriterOptions) {
      await using writer = cluster.writer(options);
      return await writer.add();
    },
    async restored({ sections: { queue } }: RestorePoint) {
      const parts = (await Catalog.of(place.plain)).chainTo(queue!.part);
      await using copy = await createMessageQueue();
      await queueBackup(copy).import(parts.map((part) => () => place.reading.get(part.name)));
      return await stateOf(copy);
    },
    bytes: async () => (await place.plain.list()).reduce((sum, { bytes }) => sum + bytes, 0),
  };
  onTestFinished(async () => {
    await cluster.queue.close();
    await Promise.all([node.stop(), transport.stop(), local[Symbol.asyncDispose]()]);
    await rm(place.name, { recursive: true });
  });

  let received = 0;
  const request = transport.request.bind(transport);
  vi.spyOn(transport, "request").mockImplementation(async (to, protocol, bytes, options) => {
    const sent = Buffer.from(bytes);
    const name = /\["(\w+)"/.exec(sent.toString())?.[1] ?? "";
    await cluster.beforeCall(name);
    const response = await request(to, protocol, sent, options);
    received += response.length;
    return response;
  });
  const range = coordination.range.bind(coordination);
  vi.spyOn(coordination, "range").mockImplementation((keys, options) => {
    if (options?.countOnly) cluster.bytesInCut = received;
    return range(keys, options);
  });

  await cluster.queue.createTopic("t", { groups: ["g"] });
  const delayed = (at) => ({ value: "delayed", jobId: `job-${at}`, delayMs: DAY_MS + at });
  await Promise.all(upTo(jobs).map((at) => cluster.topic().publish(delayed(at))));
  await cluster.work();
  return cluster;
}

describe("restore points of a queue with many delayed jobs", () => {
  it.each(upTo(8))(
    "equal the state at their cut, and grow with the changes: seed %i",
    async (seed) => {
      const random = seededRandom(seed);
      const below = (limit: number) => Math.floor(random.next() * limit);
      const cluster = await startCluster(2_000);
      const topic = cluster.topic();
      const jobId = () => `job-${below(2_000)}`;
      const changes = [
        () => topic.publish({ value: ["done", "retried", "dead"][below(3)] }),
        () => topic.publish({ value: "delayed", delayMs: DAY_MS + below(DAY_MS) }),
        () => topic.publish({ value: "delayed", jobId: jobId(), delayMs: DAY_MS, replace: true }),
        () => topic.jobs({ group: "g" }).cancel(jobId()),
        () => cluster.queue.createTopic(`other-${below(2)}`),
        () => cluster.work(),
      ];
      const change = () => changes[below(changes.length)]!();
      // Enough cancelled and replaced jobs that storing their lists again would exceed the bound.
      for (const at of upTo(500))
        await Promise.all([changes[2]!(), topic.jobs({ group: "g" }).cancel(`job-${at}`)]);
      await cluster.work();
      await using following = cluster.writer({ isFollowing: true });
      const expected = new Map<RestorePoint, unknown>();
      let allChanges = 0;
      let lateChanges = 0;
      for (const round of upTo(8)) {
        const count = below(4) === 0 ? 0 : below(12);
        for (const _ of upTo(count)) await change();
        const state = await stateOf(cluster.queue);
        const kind = below(5) === 0 ? "differential" : "incremental";
        // One writer that follows, a new writer for each backup, or both on the same place.
        const isFollowing = [true, false, round % 3 !== 1][seed % 3];
        // After this time, the one that follows lists the place again.
        if (round % 3 === 2) cluster.skippedMs += GRACE_MS;
        allChanges += count;
        const stored = kind === "differential" && !isFollowing ? allChanges : count + lateChanges;
        lateChanges = 0;
        cluster.beforeCall = async (name) => {
          if (name !== "fetchBackup" && name !== "readBackup") return;
          await change();
          allChanges++;
          lateChanges++;
        };
        const before = await cluster.bytes();
        const { point } = await (isFollowing ? following.add() : cluster.add({ kind }));
        expected.set(point, state);
        if (round > 0) expect((await cluster.bytes()) - before).toBeLessThan(2_500 + 600 * stored);
      }
      for (const [point, state] of expected) expect(await cluster.restored(point)).toEqual(state);
    },
  );

  it("have manifests without the jobs", async () => {
    const cluster = await startCluster(3);
    await cluster.add();
    const [manifest] = (await Catalog.of(cluster.place.plain)).manifests;
    const { point } = JSON.parse(await readFile(join(cluster.place.name, manifest!.name), "utf8"));
    expect(Object.keys(point.sections.queue)).toEqual(["part", "timeMs"]);
    expect(await cluster.add()).toMatchObject({ isNew: false });
  });

  it("continue the chain of a gateway that cannot restore changes", async () => {
    const cluster = await startCluster(2_000);
    const layout = await cluster.backup.layout();
    const sections = layout.sections.map(({ name, mayLag, isAlwaysFull }) => ({
      name,
      mayLag,
      isAlwaysFull,
    }));
    const earlier = vi.spyOn(cluster.backup, "layout").mockResolvedValue({ ...layout, sections });
    const addJob = async () => {
      await cluster.topic().publish({ value: "delayed", delayMs: DAY_MS });
      const added = await cluster.add();
      expect(await cluster.restored(added.point)).toEqual(await stateOf(cluster.queue));
      return added.sections.get("queue")!.part!;
    };
    await addJob();
    expect((await addJob()).bytes).toBeGreaterThan(50_000);
    earlier.mockRestore();
    expect((await addJob()).bytes).toBeLessThan(1_000);
    vi.spyOn(cluster.backup, "layout").mockResolvedValue({ ...layout, sections });
    expect(await addJob()).toMatchObject({ after: undefined });
  });

  it("start a new chain, and warn, if the previous state is corrupt", async () => {
    const cluster = await startCluster(100);
    await cluster.add();
    await cluster.topic().publish({ value: "done" });
    const { point } = await cluster.add();
    await truncate(join(cluster.place.name, point.sections["queue"]!.part), 40);
    const onWarning = vi.fn<(message: string) => void>();
    const added = await cluster.add({ onWarning });
    expect(onWarning.mock.calls).toEqual([[expect.stringMatching(/truncated.*full backup/)]]);
    expect(await cluster.restored(added.point)).toEqual(await stateOf(cluster.queue));
  });
});

describe("a cut", () => {
  it("transfers no jobs while the stores must not change", async () => {
    const cluster = await startCluster(2_000);
    await cluster.backup.cut();
    expect(cluster.bytesInCut).toBeGreaterThan(0);
    expect(cluster.bytesInCut).toBeLessThan(200);
  });

  it("is repeated if the queue's leader loses the capture, and fails if that persists", async () => {
    const cluster = await startCluster(10);
    let losses = 1;
    cluster.beforeCall = async (name) => {
      if (name !== "fetchBackup" || losses-- <= 0) return;
      await cluster.restartQueue();
      await cluster.topic().publish({ value: "done" });
    };
    expect(await cluster.restored((await cluster.add()).point)).toEqual(
      await stateOf(cluster.queue),
    );
    losses = Infinity;
    await expect(cluster.add()).rejects.toThrow(/queue: .*leader changed.*try again/);
  });
});
