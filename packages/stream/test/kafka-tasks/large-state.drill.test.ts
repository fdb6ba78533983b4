import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type KafkaProgramOptions, kafkaSource, runOnKafka } from "@quorate/stream/kafka";
import { lmdbState } from "@quorate/stream/lmdb";
import { noKafka } from "@quorate/servers";
import * as fc from "fast-check";
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from "vitest";
import { Broker } from "../connectors/kafka/broker.ts";
import { type Command, digestOf, SHAPES, shapesPipeline, stateOf } from "./state-shapes.ts";
import { batchesOf, contentOf, fill } from "../connectors/kafka/topics.ts";

/** The timeout catches hangs only. */
const WAIT = { timeout: 120_000, interval: 300 };
const KEYS = Object.keys(SHAPES).length;

let broker: Broker;

/** The topics of one application, and a model of its output. */
async function application(name: string, partitions: number, maxBytes: number) {
  const { address, admin } = broker;
  const brokers = [address];
  const topics = [`${name}-changelog`];
  const configs = Object.entries({
    "cleanup.policy": "compact",
    "max.message.bytes": String(maxBytes),
    "segment.ms": "500",
    "min.cleanable.dirty.ratio": "0",
  }).map(([config, value]) => ({ name: config, value }));
  await admin.createTopics({ topics, partitions, replicas: 1, configs });
  for (const end of ["in", "out"]) await broker.createTopic(`${name}-${end}`, partitions);
  const directory = await mkdtemp(join(tmpdir(), "quorate-shapes-"));
  onTestFinished(() => rm(directory, { recursive: true, maxRetries: 3 }));
  const expected: string[] = [];
  const last = new Map<number, Command>();
  const output = (isolation?: "uncommitted") =>
    vi.waitFor(async () => {
      const written = await contentOf(address, `${name}-out`, isolation);
      expect(isolation ? [...new Set(written)].toSorted() : written.toSorted()).toEqual(
        expected.toSorted(),
      );
    }, WAIT);
  const changelog = async () => {
    const source = kafkaSource({ brokers, topics, until: "end", decode: (record) => record });
    return (await batchesOf(source)).flatMap(({ records }) => records);
  };
  return {
    directory,
    output,
    changelog,
    /** Sends one command for each key, from key 0 on. */
    async send(states: readonly Pick<Command, "shape" | "size">[]) {
      const commands = states.map((state, key) => {
        const command = { ...state, key, id: expected.length };
        expected.push(`${command.id} ${digestOf(stateOf(last.get(key)))}`);
        last.set(key, command);
        return JSON.stringify(command);
      });
      await fill(address, `${name}-in`, commands);
    },
    async run(options: Partial<KafkaProgramOptions> = {}) {
      const settings = { brokers, application: name, commitEveryMs: 100, ...options };
      await using program = await runOnKafka(shapesPipeline(brokers, name), settings);
      await Promise.race([output(), program.done]);
    },
    async liveChunks() {
      const latest = new Map(
        (await changelog()).map(({ partition, key, value }) => [
          `${partition} ${String(key)}`,
          value,
        ]),
      );
      return [...latest].filter(([key, value]) => value && key.includes("/chunk/")).length;
    },
  };
}

const everyShape = (size: number) => Object.keys(SHAPES).map((shape) => ({ shape, size }));

describe.skipIf(noKafka)(`state that is larger than a message of Apache Kafka${noKafka}`, () => {
  beforeAll(async () => {
    broker = await Broker.kafka([
      "log.cleaner.enable=true",
      "log.cleaner.backoff.ms=500",
      "log.cleaner.dedupe.buffer.size=2097152",
    ]);
  });
  afterAll(() => broker.stop());

  it("survives kills and compaction in any shape, in memory and on disk", async () => {
    const app = await application("killed", 1, 2_000);
    const state = fc.record({
      shape: fc.constantFrom(...Object.keys(SHAPES)),
      size: fc.oneof(fc.nat(2), fc.nat(200), fc.nat(1_500)),
    });
    await app.send(everyShape(800));
    const rounds = await fc.sample(fc.array(state, { minLength: 4, maxLength: KEYS }), {
      numRuns: 4,
      unbiased: true,
    });
    for (const [round, states] of rounds.entries()) {
      const program = join(import.meta.dirname, "shapes-program.ts");
      const args = [program, broker.address, "killed", round === 2 ? "" : app.directory];
      const child = spawn(process.execPath, [...args], {
        stdio: "inherit",
      });
      onTestFinished(() => void child.kill("SIGKILL"));
      const exit = once(child, "exit");
      await Promise.race([app.output(), exit]);
      expect(child.exitCode).toBeNull();
      await app.send(states);
      // The kill may hit the commit of these states, or follow it.
      await app.output("uncommitted");
      child.kill("SIGKILL");
      await exit;
    }
    // Compaction has removed the first chunk of key 0.
    await expect.poll(async () => (await app.changelog())[0]?.offset, WAIT).toBeGreaterThan(0);
    await app.send(everyShape(0));
    await app.run();
    expect(await app.liveChunks()).toBe(0);
  });

  it("loses its chunks when it shrinks, although a state file skips them in the changelog", async () => {
    const app = await application("skipped", 1, 2_000);
    const state = lmdbState({ directory: app.directory });
    const others = Array.from({ length: 100 }, () => ({ shape: "set", size: 1 }));
    await app.send([...others, { shape: "set", size: 500 }]);
    await app.run({ state });
    await app.send(others);
    await app.run({ state });
    expect(await app.liveChunks()).toBeGreaterThan(1);
    await app.send([...others, { shape: "set", size: 1 }]);
    await app.run({ state });
    expect(await app.liveChunks()).toBe(0);
  });

  it("moves to the task of its key when an application starts to repartition", async () => {
    const app = await application("moved", 2, 1_048_588);
    // The keys 0 and 1 have different tasks. Each state has 10 MB.
    await app.send([0, 1].map(() => ({ shape: "text", size: 300_000 })));
    await app.run({ perPartition: ["shapes"] });
    await app.send(everyShape(1));
    await app.run();
    expect(await app.liveChunks()).toBe(0);
  });
});
