import { noKafka, startKafka } from "@quorate/servers";
import { expect, it, onTestFinished } from "vitest";
import { serveKafka } from "../src/kafka/serve-kafka.ts";
import { batchOf, started, until } from "./fixtures.ts";
import { frameClient } from "./kafka-fixtures.ts";

const topicOf = (name, configs = {}, more = {}) => ({
  name,
  numPartitions: 1,
  replicationFactor: 1,
  configs: Object.entries(configs).map(([key, value]) => ({ name: key, value })),
  ...more,
});
const create = (...topics) => ["CreateTopics", { topics, timeoutMs: 30_000 }];
const resource = (resourceName, configs?) => ({
  resources: [{ resourceType: 2, resourceName, configs }],
});
const alter = (name, value, configOperation = 0) => [
  "IncrementalAlterConfigs",
  resource("t", [{ name, value, configOperation }]),
];
const deleteRecords = (name, offset) => [
  "DeleteRecords",
  { topics: [{ name, partitions: [{ partitionIndex: 0, offset }] }], timeoutMs: 5_000 },
];
const deleteOffsets = (groupId, name) => [
  "OffsetDelete",
  { groupId, topics: [{ name, partitions: [{ partitionIndex: 0 }] }] },
];
const reassign = (name, replicas) => [
  "AlterPartitionReassignments",
  { topics: [{ name, partitions: [{ partitionIndex: 0, replicas }] }] },
];
const elect = (topic) => ["ElectLeaders", { topicPartitions: [{ topic, partitions: [0] }] }];
const producers = (name) => ["DescribeProducers", { topics: [{ name, partitionIndexes: [0] }] }];
const join = (more) => ["JoinGroup", { groupId: "j", protocolType: "consumer", ...more }];
const acl = { resourceType: 2, resourceName: "t", principal: "User:a", host: "*" };
const filter = { resourceTypeFilter: 1, patternTypeFilter: 1, operation: 1, permissionType: 1 };

const CASES = {
  "a topic named twice": create(topicOf("twice"), topicOf("twice")),
  "an existing topic": create(topicOf("t")),
  "an invalid topic name": create(topicOf("a b")),
  "no partitions": create(topicOf("u", {}, { numPartitions: 0 })),
  "a negative replication factor": create(topicOf("u", {}, { replicationFactor: -2 })),
  "too many replicas": create(topicOf("u", {}, { replicationFactor: 2 })),
  "an unknown config": create(topicOf("u", { unknown: "1" })),
  "a negative compaction lag": alter("min.compaction.lag.ms", "-1"),
  "a retention that is no number": alter("retention.ms", "soon"),
  "an unlimited retention": alter("retention.ms", "-1"),
  "an unknown policy": alter("cleanup.policy", "archive"),
  "appending to a number": alter("retention.ms", "1", 2),
  "deleting an unset config": alter("retention.bytes", null, 1),
  "altering an unknown topic": ["AlterConfigs", resource("missing", [])],
  "describing an unknown topic": ["DescribeConfigs", resource("missing")],
  "describing an invalid topic": ["DescribeConfigs", resource("a b")],
  "an unknown broker": ["DescribeConfigs", { resources: [{ resourceType: 4, resourceName: "9" }] }],
  "deleting compacted records": deleteRecords("compacted", 0),
  "deleting records with compact,delete": deleteRecords("both", 0),
  "deleting records past the end": deleteRecords("t", 99),
  "deleting records of an unknown topic": deleteRecords("missing", 0),
  "deleting offsets of an unknown group": deleteOffsets("missing", "t"),
  "deleting offsets without a group ID": deleteOffsets("", "t"),
  "deleting offsets of an unknown topic": deleteOffsets("g", "missing"),
  "deleting offsets": deleteOffsets("g", "t"),
  "cancelling no reassignment": reassign("t", null),
  "reassigning to an unknown broker": reassign("t", [9]),
  "reassigning an unknown topic": reassign("missing", [9]),
  "listing reassignments": ["ListPartitionReassignments", {}],
  "electing the current leader": elect("t"),
  "electing for an unknown topic": elect("missing"),
  "describing producers": producers("t"),
  "describing producers of an unknown topic": producers("missing"),
  "an unknown transactional ID": ["DescribeTransactions", { transactionalIds: ["missing"] }],
  "an empty transactional ID": ["DescribeTransactions", { transactionalIds: [""] }],
  "log directories": ["DescribeLogDirs", { topics: [{ topic: "missing", partitions: [0] }] }],
  "controller endpoints": ["DescribeCluster", { endpointType: 2 }],
  "the quorum": [
    "DescribeQuorum",
    { topics: [{ topicName: "__cluster_metadata", partitions: [{ partitionIndex: 0 }] }] },
  ],
  "describing ACLs": ["DescribeAcls", filter],
  "creating ACLs": ["CreateAcls", { creations: [{ ...acl, operation: 3, permissionType: 3 }] }],
  "deleting ACLs": ["DeleteAcls", { filters: [filter] }],
  "a short session": join({ sessionTimeoutMs: 3_000 }),
  "a long session": join({ sessionTimeoutMs: 1_800_001 }),
  "no protocols": join({ sessionTimeoutMs: 10_000 }),
};

/** Returns the non-zero error codes anywhere in a response. */
function errorsIn(response) {
  if (typeof response !== "object" || response === null) return [];
  return Object.entries(response).flatMap(([name, value]) =>
    name === "errorCode" && value !== 0 ? [value] : errorsIn(value),
  );
}

async function resultsAt(port) {
  using client = await frameClient(port);
  const succeeds = (name, request) =>
    until(async () => expect(errorsIn(await client.ask(name, request))).toEqual([]));
  await succeeds(
    ...create(
      topicOf("t"),
      topicOf("compacted", { "cleanup.policy": "compact" }),
      topicOf("both", { "cleanup.policy": "compact,delete" }),
    ),
  );
  const partitionData = [{ index: 0, records: batchOf([1]) }];
  await succeeds("Produce", {
    acks: 1,
    timeoutMs: 5_000,
    topicData: [{ name: "t", partitionData }],
  });
  await succeeds("FindCoordinator", { coordinatorKeys: ["g", "j", "missing"] });
  await succeeds("FindCoordinator", { keyType: 1, coordinatorKeys: ["missing"] });
  await succeeds("OffsetCommit", { groupId: "g", topics: [{ name: "t", partitions: [{}] }] });
  await succeeds("DescribeGroups", { groups: ["j", "missing"] });
  await succeeds("InitProducerId", { transactionalId: "x", transactionTimeoutMs: 1_000 });
  await succeeds("ListTransactions", {});
  const results = {};
  for (const [title, [name, request]] of Object.entries(CASES))
    results[title] = errorsIn(await client.ask(name, request));
  return results;
}

it.skipIf(noKafka)(`admin requests fail with Apache Kafka's error codes${noKafka}`, async () => {
  const ready = (port) => ({
    answers: async () => {
      using client = await frameClient(port);
      return (await client.ask("Metadata", {})).brokers.length > 0;
    },
  });
  const [kafka] = await startKafka({ isShort: true, ready });
  onTestFinished(() => kafka.stop());
  const ours = await serveKafka(await started(), { port: 0, minSessionTimeoutMs: 6_000 });
  expect(await resultsAt(ours.port)).toEqual(await resultsAt(kafka.port));
});
