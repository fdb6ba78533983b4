import { createMessageQueue } from "@quorate/message-queue";
import { createMemoryNetwork } from "@quorate/transport";
import { expect, onTestFinished } from "vitest";
import { jobRoutes } from "../src/gateway/administration/job-routes.ts";
import { createProblemServer } from "../src/gateway/http/problem-server.ts";
import { backlogOf } from "../src/nodes/queue-backlog.ts";

/** A queue with the topic `mail`, and a gateway with the job routes that does not listen yet. */
export async function gatewayWithQueue(prepare = (_gateway) => {}) {
  const network = createMemoryNetwork();
  const [nodeTransport, transport] = ["n1", "gateway"].map((id) => network.transport(id));
  await Promise.all([nodeTransport.start(), transport.start()]);
  const queue = await createMessageQueue({}, { transport: nodeTransport });
  await queue.createTopic("mail", { groups: ["send"] });
  const topic = queue.topic("mail");
  const backlog = () => backlogOf(queue.metrics());
  const nodes = {
    known: { transport, ids: () => ["n1"] },
    status: async () => {
      const otherParts = [{ name: "queue", log: queue.raft.status(), backlog: backlog() }];
      return { nodes: [{ id: "n1", state: "up", report: { otherParts } }] };
    },
  };
  const gateway = createProblemServer();
  prepare(gateway);
  jobRoutes(gateway, nodes as never);
  onTestFinished(async () => {
    await gateway.close();
    await queue.close();
  });
  const untilCounted = (deadLetters) =>
    expect.poll(backlog, { timeout: 10_000 }).toMatchObject([{ deadLetters }]);
  await untilCounted(0);
  let died = 0;
  /** Publishes jobs that fail with their own value as the error. */
  const fail = async (values, options = {}) => {
    const settings = { group: "send", attempts: 1, concurrency: 1, onWarning() {}, ...options };
    const worker = topic.work(settings, ({ value }) => Promise.reject(new Error(value)));
    for (const value of values) await topic.publish({ value });
    await untilCounted((died += values.length));
    await worker.stop();
  };
  return { gateway, nodes, queue, topic, transport, fail, untilCounted };
}
