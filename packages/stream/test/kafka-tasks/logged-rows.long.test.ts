import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { KafkaClient } from "../../src/connectors/kafka/kafka-client.ts";
import { Producer } from "../../src/connectors/kafka/producer.ts";
import { changelogRange, changelogRecord } from "../../src/kafka-tasks/changelog.ts";
import { LoggedRows, positionText } from "../../src/kafka-tasks/logged-rows.ts";
import { changesIn, changesOf } from "../../src/core/state/changelog.ts";
import { joinChunks } from "../../src/core/state/group-chunks.ts";
import type { OwnState } from "../../src/core/state/keyed-layers.ts";
import type { OperatorLayer, RowLog } from "../../src/core/state/layer.ts";
import { v8Codec } from "../../src/checkpoint/v8-codec.ts";
import { Broker } from "../connectors/kafka/broker.ts";

const HOUR_MS = 3_600_000;
/** A few values of this size fill a fetch response. */
const LARGE = "x".repeat(700_000);

function layerOf(watermarkMs: number, rows: Readonly<Record<string, unknown>>): OperatorLayer {
  const own: OwnState = { names: ["sum"], watermarkMs };
  const encoded = Object.entries(rows).map(([key, value]) => ({ key, slots: [value], timers: [] }));
  const groups = new Map([[0, joinChunks([v8Codec.encode(encoded)])]]);
  return { groups, own: [v8Codec.encode(own)] };
}

describe("rows of a changelog", () => {
  let broker: Broker;
  let client: KafkaClient;
  let topicId = "";
  beforeAll(async () => {
    broker = await Broker.start();
    await broker.createTopic("log", 1);
    client = new KafkaClient({ brokers: [broker.address] });
    ({ id: topicId } = await client.topic("log"));
  });
  afterAll(async () => {
    await client.close();
    await broker.stop();
  });

  const open = async (nowMs = 0): Promise<LoggedRows> => {
    const range = await changelogRange(client, "log", 0);
    return new LoggedRows({ client, range, topicId, codec: v8Codec, nowMs });
  };

  it("have the operators of a last commit that is longer than the first search", async () => {
    await broker.createTopic("long", 1);
    const limits = { transactionTimeoutMs: 10_000, maxRequestBytes: 900_000 };
    const producer = new Producer(client, { ...limits, compression: "none" });
    await producer.start();
    const operators = new Map(
      Array.from({ length: 100 }, (_, at) => [`op ${at}`, layerOf(1, { a: 1 })]),
    );
    const changes = changesOf({ id: 1, operators }, v8Codec);
    await producer.send(changes.map((change) => changelogRecord("long", 0, change)));
    const range = await changelogRange(client, "long", 0);
    const [layer] = await new LoggedRows({
      client,
      range,
      topicId,
      codec: v8Codec,
      nowMs: 0,
    }).layers();
    expect([...layer!.operators.keys()]).toEqual([...operators.keys()]);
  });

  it("are read by all operators together, from the position of the one furthest behind", async () => {
    expect(await (await open()).layers()).toEqual([]);
    const limits = { transactionTimeoutMs: 10_000, maxRequestBytes: 900_000 };
    const producer = new Producer(client, { ...limits, compression: "none" });
    await producer.start();
    const commit = async (one: OperatorLayer, two: OperatorLayer): Promise<number> => {
      const operators = new Map([
        ["one", one],
        ["two", two],
      ]);
      const changes = changesOf({ id: 1, operators }, v8Codec);
      await producer.send(changes.map((change) => changelogRecord("log", 0, change)));
      return (await changelogRange(client, "log", 0)).endOffset;
    };
    const large = Object.fromEntries(Array.from({ length: 12 }, (_, at) => [`row ${at}`, LARGE]));
    const offset = await commit(layerOf(1, large), layerOf(1, { a: 1, b: 1 }));
    await commit(layerOf(2, { new: 2 }), layerOf(2, { b: 2 }));

    /** Returns whether each operator can catch up from its position, and the keys that it reads. */
    const rowsFrom = async (
      positions: readonly (string | undefined)[],
      nowMs = 0,
    ): Promise<readonly (readonly [boolean, readonly unknown[]])[]> => {
      const [layer, ...others] = await (await open(nowMs)).layers();
      expect(others).toEqual([]);
      const logs = ["one", "two"].map((id) => layer?.operators.get(id)?.log as RowLog);
      const follow = logs.map((log, at) => log.follows(positions[at]));
      const keys: unknown[][] = [[], []];
      while (logs.some((log) => !log.isAtEnd)) {
        for (const [at, log] of logs.entries()) {
          const changed = changesIn(await log.read(), v8Codec);
          keys[at]?.push(...changed.map(({ row }) => row.key));
        }
      }
      return keys.map((read, at) => [follow[at] as boolean, read]);
    };
    const position = positionText({ topicId, offset, atMs: 0 });
    const all = [
      [...Object.keys(large), "new"],
      ["a", "b", "b"],
    ];
    const since = [["new"], ["b"]];
    expect(await rowsFrom([position, position])).toEqual(since.map((keys) => [true, keys]));
    expect(await rowsFrom([position, undefined])).toEqual([
      [true, all[0]],
      [false, all[1]],
    ]);
    // An old position may have missed tombstones, and a position in a recreated topic is invalid.
    expect(await rowsFrom([position, position], 13 * HOUR_MS)).toEqual(
      all.map((keys) => [false, keys]),
    );
    const elsewhere = positionText({ topicId: "another", offset, atMs: 0 });
    expect(await rowsFrom([elsewhere, position])).toEqual([
      [false, all[0]],
      [true, all[1]],
    ]);
  });
});
