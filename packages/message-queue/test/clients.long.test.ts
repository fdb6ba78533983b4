import { Admin, Consumer, Producer } from "@platformatic/kafka";
import { hasProgram, kafkaTool, noKafka } from "@quorate/servers";
import { CompressionTypes, Kafka, logLevel } from "kafkajs";
import { execFile, execFileSync } from "node:child_process";
import { promisify } from "node:util";
import { describe, expect, it, onTestFinished } from "vitest";
import { text } from "../src/index.ts";
import { serveKafka } from "../src/kafka/serve-kafka.ts";
import { started, threeNodes, until, upTo, valuesOf } from "./fixtures.ts";

const LINES = upTo(3_000).map((at) => `order ${at} ${"ramen ".repeat(at % 70)}.`);

async function served(options = {}) {
  const queue = await started();
  return { queue, address: (await serveKafka(queue, { port: 0, ...options })).address };
}

async function connected(client) {
  onTestFinished(() => client.disconnect());
  await client.connect();
  return client;
}

async function run([program, ...args], input = "") {
  const running = promisify(execFile)(program, args, { timeout: 100_000 });
  running.child.stdin.on("error", () => {}).end(input);
  return (await running).stdout.trimEnd();
}

describe("KafkaJS", () => {
  const kafkaAt = (brokers, more = {}) =>
    new Kafka({
      brokers,
      logLevel: logLevel.NOTHING,
      retry: { retries: 30, maxRetryTime: 500 },
      ...more,
    });

  it("produces, rebalances and transacts on three nodes, and survives the loss of the leader", async () => {
    const { nodes, leader } = await threeNodes({ electionTimeoutMs: 1_000 });
    const servers = await Promise.all(nodes.map(({ queue }) => serveKafka(queue, { port: 0 })));
    await until(() => expect(nodes[0].queue.raft.machine.state.brokers.size).toBe(3));
    const kafka = kafkaAt(servers.map(({ address }) => address));
    const admin = await connected(kafka.admin());
    await admin.createTopics({ topics: [{ topic: "t", numPartitions: 2, replicationFactor: 3 }] });
    const seen = new Set();
    const shares = [];
    for (const at of [0, 1]) {
      const consumer = await connected(
        kafka.consumer({
          groupId: "g",
          sessionTimeout: 6_000,
          heartbeatInterval: 100,
          maxWaitTimeInMs: 100,
          retry: { retries: 30, maxRetryTime: 500 },
        }),
      );
      consumer.on(
        consumer.events.GROUP_JOIN,
        ({ payload }) => (shares[at] = payload.memberAssignment.t?.length),
      );
      await consumer.subscribe({ topic: "t", fromBeginning: true });
      await consumer.run({ eachMessage: async ({ message }) => void seen.add(`${message.value}`) });
    }
    await until(() => expect(shares).toEqual([1, 1]));
    const producer = await connected(kafka.producer({ transactionalId: "x" }));
    for (const value of ["abort", "commit"]) {
      const transaction = await producer.transaction();
      await transaction.send({
        topic: "t",
        messages: [{ value }],
        compression: CompressionTypes.GZIP,
      });
      await transaction[value]();
    }
    const plain = await connected(kafka.producer({ idempotent: true }));
    await (await leader()).queue.close();
    await plain.send({ topic: "t", messages: [{ value: "after" }] });
    await until(() => expect(seen).toEqual(new Set(["commit", "after"])));
    await until(async () => (await connected(kafka.admin())).deleteTopics({ topics: ["t"] }));
    expect(await (await leader()).queue.topics()).toEqual([]);
  });

  it.each(["plain", "scram-sha-256", "scram-sha-512"])(
    "authenticates by %s over TLS, with the right password only",
    async (mechanism) => {
      const request =
        "req -x509 -newkey ed25519 -nodes -keyout - -subj /CN=queue -addext subjectAltName=IP:127.0.0.1";
      const pem = execFileSync("openssl", request.split(" "), { stdio: "pipe" });
      const { address } = await served({
        tls: { cert: pem, key: pem },
        users: { "a,d=a": "sesame" },
      });
      const authenticate = (username, password) =>
        connected(
          kafkaAt([address], {
            ssl: { ca: pem },
            sasl: { mechanism, username, password },
            retry: { retries: 0 },
          }).admin(),
        );
      expect(await (await authenticate("a,d=a", "sesame")).listTopics()).toEqual([]);
      await expect(authenticate("a,d=a", "other")).rejects.toThrow("is wrong");
      await expect(authenticate("ben", "sesame")).rejects.toThrow("is wrong");
    },
  );
});

it.each(["classic", "consumer"])(
  "@platformatic/kafka produces, and consumes with the %s protocol",
  async (groupProtocol) => {
    const { queue, address } = await served();
    const at = { clientId: "test", bootstrapBrokers: [address] };
    const admin = new Admin(at);
    const producer = new Producer({ ...at, idempotent: true });
    const consumer = new Consumer({ ...at, groupId: "g", groupProtocol, maxWaitTime: 100 });
    await admin.createTopics({ topics: ["t"], partitions: 1, replicas: 1 });
    await producer.send({
      messages: LINES.map((line) => ({ topic: "t", value: Buffer.from(line) })),
    });
    const seen = [];
    for await (const message of await consumer.consume({
      topics: ["t"],
      mode: "earliest",
      autocommit: false,
    })) {
      if (seen.push(String(message.value)) < LINES.length) continue;
      await message.commit();
      break;
    }
    expect(seen).toEqual(LINES);
    expect(await queue.lag("g")).toMatchObject([{ lag: 0 }]);
    await Promise.resolve(consumer.close(true));
    await admin.deleteTopics({ topics: ["t"] });
    await Promise.all([admin.close(), producer.close()]);
  },
);

describe.skipIf(!hasProgram("kcat"))("librdkafka, if kcat is installed", () => {
  it.each(["gzip", "snappy", "lz4", "zstd"])(
    "produces %s batches that it and our own client can read",
    async (codec) => {
      const { queue, address } = await served({ users: { ada: "sesame" } });
      const settings = [
        "security.protocol=sasl_plaintext",
        "sasl.mechanism=SCRAM-SHA-256",
        "sasl.username=ada",
        "sasl.password=sesame",
      ];
      const kcat = ["kcat", "-b", address, ...settings.flatMap((each) => ["-X", each])];
      await run([...kcat, "-P", "-t", "t", "-z", codec], LINES.join("\n"));
      expect(await valuesOf(queue.topic("t", text()).read())).toEqual(LINES);
      expect(await run([...kcat, "-e", "-o", "beginning", "-G", "g", "t"])).toBe(LINES.join("\n"));
    },
  );
});

it.skipIf(noKafka)(
  `Java's tools create, change, produce, consume by both protocols, describe and delete ${noKafka}`,
  async () => {
    const { queue, address } = await served();
    const tool = (name, args, input?) =>
      run(
        [...kafkaTool(name, { isShort: true }), "--bootstrap-server", address, ...args.split(" ")],
        input,
      );
    await tool("TopicCommand", "--create --topic t --config retention.ms=3600000");
    await tool("ConsoleProducer", "--topic t --compression-codec snappy", LINES.join("\n"));
    expect(await valuesOf(queue.topic("t", text()).read())).toEqual(LINES);
    await tool("TopicCommand", "--alter --topic t --partitions 2");
    expect(await tool("TopicCommand", "--describe")).toMatch(
      /PartitionCount: 2.*retention.ms=3600000/,
    );
    for (const protocol of ["classic", "consumer"]) {
      const args = `--topic t --from-beginning --max-messages 3000 --group ${protocol} --command-property group.protocol=${protocol}`;
      expect(await tool("consumer.ConsoleConsumer", args)).toBe(LINES.join("\n"));
    }
    const groups = await tool("consumer.group.ConsumerGroupCommand", "--describe --all-groups");
    expect(groups.match(/ t +0 +3000 +3000 +0 /g)).toHaveLength(2);
    await tool("TopicCommand", "--delete --topic t");
    expect(await queue.topics()).toEqual([]);
  },
);

it.skipIf(noKafka)(
  `Java's tools describe three nodes, their storage and a group of workers${noKafka}`,
  async () => {
    const { nodes, leader } = await threeNodes({ electionTimeoutMs: 3_000 });
    const servers = await Promise.all(nodes.map(({ queue }) => serveKafka(queue, { port: 0 })));
    const { queue } = await leader();
    await until(() => expect(queue.raft.machine.state.brokers.size).toBe(3));
    await queue.createTopic("t");
    await queue.topic("t").publish({ value: 1 });
    const worker = queue.topic("t").work({ group: "workers" }, () => {});
    await until(async () => expect(await queue.lag("workers")).toMatchObject([{ lag: 0 }]));
    const follower = servers[nodes.findIndex((node) => node.queue !== queue)];
    const tool = (name, args) =>
      run([
        ...kafkaTool(name, { isShort: true }),
        "--bootstrap-server",
        follower.address,
        ...args.split(" "),
      ]);
    const describeGroup = () =>
      tool("consumer.group.ConsumerGroupCommand", "--describe --group workers");
    expect(await describeGroup()).toMatch(/workers +t +0 +1 +1 +0 +\w/);
    await worker.stop();
    expect(await describeGroup()).toMatch(/workers +t +0 +1 +1 +0 +-/);
    expect((await tool("LogDirsCommand", "--describe")).match(/"t-0","size":[1-9]/g)).toHaveLength(
      3,
    );
    expect(await tool("MetadataQuorumCommand", "describe --status")).toMatch(
      /CurrentVoters: +\[(\{"id": \d.*){3}/,
    );
  },
);
