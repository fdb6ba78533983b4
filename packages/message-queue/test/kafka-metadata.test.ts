import { Kafka, logLevel } from "kafkajs";
import { expect, it, onTestFinished } from "vitest";
import { serveKafka } from "../src/kafka/serve-kafka.ts";
import { threeNodes, until } from "./fixtures.ts";

async function adminOf(address: string) {
  const admin = new Kafka({
    brokers: [address],
    logLevel: logLevel.NOTHING,
    retry: { retries: 1 },
  }).admin();
  await admin.connect();
  onTestFinished(() => admin.disconnect());
  return admin;
}

it("every node omits a stopped node from the brokers and in-sync replicas until it returns", async () => {
  const { nodes, leader } = await threeNodes();
  const servers = await Promise.all(nodes.map(({ queue }) => serveKafka(queue, { port: 0 })));
  await nodes[0].queue.createTopic("t");
  const down = (nodes.indexOf(await leader()) + 1) % 3;
  const others = servers.filter((_, at) => at !== down).map(({ address }) => address);
  const expectLive = async (live: number) => {
    for (const address of others) {
      await until(async () => {
        const admin = await adminOf(address);
        expect((await admin.describeCluster()).brokers).toHaveLength(live);
        const [partition] = (await admin.fetchTopicMetadata()).topics[0].partitions;
        expect(partition.replicas).toHaveLength(3);
        expect(partition.isr).toHaveLength(live);
        expect(partition.offlineReplicas).toHaveLength(3 - live);
        expect(await admin.listGroups()).toEqual({ groups: [] });
      });
    }
  };
  await expectLive(3);
  await nodes[down].queue.close();
  await expectLive(2);
  await serveKafka(await nodes[down].start(), { port: 0 });
  await expectLive(3);
});

it("a topic can be created before the leader serves Kafka clients", async () => {
  const { nodes, leader } = await threeNodes();
  const { queue } = nodes[(nodes.indexOf(await leader()) + 1) % 3];
  const admin = await adminOf((await serveKafka(queue, { port: 0 })).address);
  expect(await admin.createTopics({ topics: [{ topic: "t" }], waitForLeaders: false })).toBe(true);
  expect(await queue.topics()).toMatchObject([{ name: "t" }]);
});

it("a topic can be created during the first election", async () => {
  const { nodes } = await threeNodes();
  const servers = await Promise.all(nodes.map(({ queue }) => serveKafka(queue, { port: 0 })));
  const admin = await adminOf(servers[0].address);
  expect(await admin.createTopics({ topics: [{ topic: "t" }] })).toBe(true);
});
