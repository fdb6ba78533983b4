import { stripVTControlCharacters } from "node:util";
import { createMessageQueue } from "@quorate/message-queue";
import { expect, it, onTestFinished } from "vitest";
import { healthLine } from "../src/gateway/commands/health-line.ts";
import { statusTables } from "../src/gateway/commands/status-tables.ts";
import { MetricsSnapshot } from "../src/gateway/metrics.ts";
import { partsOf } from "../src/gateway/part-status.ts";
import { backlogOf } from "../src/nodes/queue-backlog.ts";

const metrics = { transport: {}, process: { residentBytes: 1, cpuSeconds: 1 } };

function node(id, otherParts) {
  return { id, state: "up", restarts: 0, report: { shards: [], explain: [], metrics, otherParts } };
}

function replica(nodeId, leader?, term = 2, backlog?) {
  const log = { nodeId, leader, term, role: leader === nodeId ? "leader" : "follower" };
  return node(nodeId, [{ name: "queue", log, backlog }, { name: "files" }]);
}

it.each([
  ["a leader", [replica("n1", "n1"), replica("n2", "n1")], "n1", "Healthy"],
  ["an election", [replica("n1"), replica("n2")], undefined, "no node leads queue."],
  ["a deposed leader", [replica("n1", "n1", 1), replica("n2")], undefined, "no node leads queue."],
  ["a dead leader", [replica("n1", "n3"), replica("n2", "n3")], undefined, "no node leads queue."],
])("reports the leader and the health of a queue with %s", (_, nodes, leader, health) => {
  expect(partsOf(nodes)[0]?.leader).toBe(leader);
  expect(healthLine({ nodes, shards: [] }, [])).toContain(health);
});

it("shows a real queue's backlog and dead letters in the tables and the metrics", async () => {
  const queue = await createMessageQueue();
  onTestFinished(() => queue.close());
  expect(backlogOf(queue.metrics())).toBeUndefined();
  await queue.createTopic("mail");
  const topic = queue.topic("mail");
  await topic.publish({ value: "bad" });
  const worker = topic.work({ group: "send", attempts: 1, onWarning: () => {} }, () =>
    Promise.reject(new Error("bad")),
  );
  const counted = () => expect.poll(() => backlogOf(queue.metrics()), { timeout: 10_000 });
  await counted().toMatchObject([{ deadLetters: 1 }]);
  await worker.stop();
  for (const delayMs of [0, 0, 0, 3_600_000, 3_600_000])
    await topic.publish({ value: "good", delayMs });
  await counted().toMatchObject([{ waiting: 3, delayed: 2 }]);

  const leader = replica("n1", "n1", 2, backlogOf(queue.metrics()));
  const tables = stripVTControlCharacters(statusTables({ nodes: [leader], shards: [] }));
  expect(tables).toMatch(/queue\W+n1\W+n1\W+files\W+n1/);
  expect(tables).toMatch(/mail\W+send\W+3\W+0\W+2\W+0\W+1/);
  const snapshot = new MetricsSnapshot();
  snapshot.node(leader);
  const text = await snapshot.text();
  expect(text).toContain('quorate_part_is_leader{node="n1",part="queue"} 1');
  expect(text).toContain('quorate_queue_jobs{topic="mail",group="send",state="waiting"} 3');
  expect(text).toContain('quorate_queue_dead_letters{topic="mail"} 1');
});
