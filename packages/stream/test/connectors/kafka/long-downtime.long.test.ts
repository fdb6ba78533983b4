import { listTransactionsV0 } from "@platformatic/kafka/apis";
import { afterAll, beforeAll, describe, expect, it, vi } from "vitest";
import { kafkaSink, type KafkaSinkOptions } from "../../../src/kafka.ts";
import { KafkaClient } from "../../../src/connectors/kafka/kafka-client.ts";
import { commitOffsets, committedOffset } from "../../../src/connectors/kafka/offsets.ts";
import type { PreparedTransaction } from "../../../src/connectors/kafka/recovery.ts";
import { noKafka } from "@quorate/servers";
import { Broker } from "./broker.ts";
import { contentOf } from "./topics.ts";

const context = { id: "out", subtask: 0, subtasks: 1 };

/** Brokers with these settings expire in a minute what normally takes a week. */
const SHORT_RETENTION = [
  "offsets.retention.minutes=1",
  // This also limits the time between a producer's start and its first write.
  "transactional.id.expiration.ms=30000",
  "transaction.remove.expired.transaction.cleanup.interval.ms=500",
];

const EXPIRY_WAIT = { timeout: 300_000, interval: 200 };

describe.skipIf(noKafka !== "")(
  `a program that was stopped for longer than the brokers' retention${noKafka}`,
  () => {
    let broker: Broker;
    let client: KafkaClient;
    let sure: PreparedTransaction;
    let unsure: PreparedTransaction;
    beforeAll(async () => {
      broker = await Broker.kafka(SHORT_RETENTION);
      client = new KafkaClient({ brokers: [broker.address] });
      await broker.createTopic("out", 1);
      // The tests share one downtime.
      sure = await run("sure", "committed");
      unsure = await run("unsure", "unconfirmed");
    });
    afterAll(async () => {
      await client.close();
      await broker.stop();
    });

    function sink(prefix: string, options: Partial<KafkaSinkOptions<string>> = {}) {
      return kafkaSink<string>({
        brokers: [broker.address],
        topic: "out",
        transactionalIdPrefix: prefix,
        encode: (value) => ({ value }),
        ...options,
      });
    }

    /** Runs a sink until its last checkpoint is committed. */
    async function run(prefix: string, text: string): Promise<PreparedTransaction> {
      const writer = await sink(prefix).open(context);
      await writer.write([text]);
      const transaction = (await writer.prepare(1)) as PreparedTransaction;
      await writer.commit(transaction);
      await writer.close?.();
      return transaction;
    }

    async function hasExpired({ transactionalId }: PreparedTransaction): Promise<boolean> {
      const [connection] = (await broker.admin.connectToBrokers()).values();
      const found = await listTransactionsV0.api.async(connection!, [], [], -1n, null);
      return found.transactionStates.every((one) => one.transactionalId !== transactionalId);
    }

    it(
      "restarts after a clean stop, because the commit's evidence outlives the offset retention",
      { timeout: 300_000 },
      async () => {
        const partition = { topic: "out", partition: 0 };
        await commitOffsets(client, "another", new Map([[partition, 7]]));
        await vi.waitUntil(
          async () => !(await committedOffset(client, "another", partition)),
          EXPIRY_WAIT,
        );
        await vi.waitUntil(() => hasExpired(sure), EXPIRY_WAIT);
        await sink("sure").recover(context, [sure]);
        expect(await contentOf(broker.address, "out")).toEqual(["committed", "unconfirmed"]);
      },
    );

    it("fails with a remedy if the evidence is gone, and continues with a warning under afterLoss", async () => {
      await broker.admin.deleteGroups({ groups: [unsure.transactionalId] });
      await vi.waitUntil(() => hasExpired(unsure), EXPIRY_WAIT);
      await expect(sink("unsure").recover(context, [unsure])).rejects.toMatchObject({
        code: "transaction-lost",
        message: expect.stringContaining('afterLoss: "go-on"'),
      });
      const warn = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
      await sink("unsure", { afterLoss: "go-on" }).recover(context, [unsure]);
      expect(warn).toHaveBeenCalledExactlyOnceWith(
        expect.stringContaining("transaction unsure/0/0 of checkpoint 1"),
        expect.objectContaining({ code: "QUORATE_KAFKA_LOSS" }),
      );
      warn.mockRestore();
    });
  },
);
