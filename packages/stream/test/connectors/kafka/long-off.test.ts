/** @module-tag long */
import { listTransactionsV0 } from "@platformatic/kafka";
import { afterAll, beforeAll, describe, expect, it, vi } from "vitest";
import { kafkaSink, type KafkaSinkOptions } from "../../../src/connectors/kafka/index.ts";
import { KafkaClient } from "../../../src/connectors/kafka/kafka-client.ts";
import { commitOffsets, committedOffset } from "../../../src/connectors/kafka/offsets.ts";
import type { PreparedTransaction } from "../../../src/connectors/kafka/recovery.ts";
import { noKafka } from "@quorate/servers";
import { Broker } from "./broker.ts";
import { contentOf } from "./topics.ts";

const context = { id: "out", subtask: 0, subtasks: 1 };

/** As brokers are after a week, in a minute. */
const FORGETFUL = [
  ...["offsets.retention.minutes=1", "transactional.id.expiration.ms=2000"],
  "transaction.remove.expired.transaction.cleanup.interval.ms=500",
];

const FORGOTTEN = { timeout: 300_000, interval: 200 };

describe.skipIf(noKafka !== "")(
  `a program that was off for longer than brokers remember${noKafka}`,
  () => {
    let broker: Broker;
    let client: KafkaClient;
    beforeAll(async () => {
      broker = await Broker.kafka(FORGETFUL);
      client = new KafkaClient({ brokers: [broker.address] });
      await broker.createTopic("out", 1);
    });
    afterAll(async () => {
      await client.close();
      await broker.stop();
    });

    function sink(prefix: string, options: Partial<KafkaSinkOptions<string>> = {}) {
      return kafkaSink<string>({
        ...{ brokers: [broker.address], topic: "out", transactionalIdPrefix: prefix },
        ...{ encode: (value) => ({ value }), ...options },
      });
    }

    /** A run whose last checkpoint is committed. */
    async function run(prefix: string, text: string): Promise<PreparedTransaction> {
      const writer = await sink(prefix).open(context);
      await writer.write([text]);
      const transaction = (await writer.prepare(1)) as PreparedTransaction;
      await writer.commit(transaction);
      await writer.close?.();
      return transaction;
    }

    async function knowsNoTransactions(): Promise<boolean> {
      const [connection] = (await broker.admin.connectToBrokers()).values();
      const found = await listTransactionsV0.api.async(connection!, [], [], -1n, null);
      return found.transactionStates.length === 0;
    }

    it(
      "starts again if all was committed: what tells so outlives the retention of offsets",
      { timeout: 300_000 },
      async () => {
        const transaction = await run("sure", "committed");
        const partition = { topic: "out", partition: 0 };
        await commitOffsets(client, "another", new Map([[partition, 7]]));
        await vi.waitUntil(
          async () => !(await committedOffset(client, "another", partition)),
          FORGOTTEN,
        );
        await vi.waitUntil(knowsNoTransactions, FORGOTTEN);
        await sink("sure").recover(context, [transaction]);
        expect(await contentOf(broker.address, "out")).toEqual(["committed"]);
      },
    );

    it("is told what to do if nothing tells so, and goes on if it is asked to, which is not silent", async () => {
      const transaction = await run("unsure", "nobody knows");
      await broker.admin.deleteGroups({ groups: [transaction.transactionalId] });
      await vi.waitUntil(knowsNoTransactions, FORGOTTEN);
      await expect(sink("unsure").recover(context, [transaction])).rejects.toMatchObject({
        ...{ code: "transaction-lost", message: expect.stringContaining('afterLoss: "go-on"') },
      });
      const warn = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
      await sink("unsure", { afterLoss: "go-on" }).recover(context, [transaction]);
      expect(warn).toHaveBeenCalledExactlyOnceWith(
        expect.stringContaining("transaction unsure/0/0 of checkpoint 1"),
        "StreamWarning",
      );
      warn.mockRestore();
    });
  },
);
