import { listTransactionsV0 } from "@platformatic/kafka/apis";
import { afterAll, beforeAll, describe, expect, it, vi } from "vitest";
import { kafkaSink, type KafkaSinkOptions } from "../../../src/connectors/kafka/index.ts";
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
  "transactional.id.expiration.ms=2000",
  "transaction.remove.expired.transaction.cleanup.interval.ms=500",
];

const EXPIRY_WAIT = { timeout: 300_000, interval: 200 };

describe.skipIf(noKafka !== "")(
  `a program that was stopped for longer than the brokers' retention${noKafka}`,
  () => {
    let broker: Broker;
    let client: KafkaClient;
    beforeAll(async () => {
      broker = await Broker.kafka(SHORT_RETENTION);
      client = new KafkaClient({ brokers: [broker.address] });
      await broker.createTopic("out", 1);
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

    async function haveTransactionsExpired(): Promise<boolean> {
      const [connection] = (await broker.admin.connectToBrokers()).values();
      const found = await listTransactionsV0.api.async(connection!, [], [], -1n, null);
      return found.transactionStates.length === 0;
    }

    it(
      "restarts after a clean stop, because the commit's evidence outlives the offset retention",
      { timeout: 300_000 },
      async () => {
        const transaction = await run("sure", "committed");
        const partition = { topic: "out", partition: 0 };
        await commitOffsets(client, "another", new Map([[partition, 7]]));
        await vi.waitUntil(
          async () => !(await committedOffset(client, "another", partition)),
          EXPIRY_WAIT,
        );
        await vi.waitUntil(haveTransactionsExpired, EXPIRY_WAIT);
        await sink("sure").recover(context, [transaction]);
        expect(await contentOf(broker.address, "out")).toEqual(["committed"]);
      },
    );

    it("fails with a remedy if the evidence is gone, and continues with a warning under afterLoss", async () => {
      const transaction = await run("unsure", "unconfirmed");
      await broker.admin.deleteGroups({ groups: [transaction.transactionalId] });
      await vi.waitUntil(haveTransactionsExpired, EXPIRY_WAIT);
      await expect(sink("unsure").recover(context, [transaction])).rejects.toMatchObject({
        code: "transaction-lost",
        message: expect.stringContaining('afterLoss: "go-on"'),
      });
      const warn = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
      await sink("unsure", { afterLoss: "go-on" }).recover(context, [transaction]);
      expect(warn).toHaveBeenCalledExactlyOnceWith(
        expect.stringContaining("transaction unsure/0/0 of checkpoint 1"),
        expect.objectContaining({ code: "QUORATE_KAFKA_LOSS" }),
      );
      warn.mockRestore();
    });
  },
);
