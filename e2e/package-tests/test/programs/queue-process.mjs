// A queue node or client, either of which can run a worker. The queue's drills bundle it with the
// sources of two releases.
import { connectMessageQueue, createMessageQueue } from "@quorate/message-queue";
import { createTcpTransport } from "@quorate/transport/tcp";
import { appendFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";

const { nodeId, peers, directory, events } = JSON.parse(process.argv[2]);
const voters = Object.keys(peers);
const listen = peers[nodeId];
const transport = createTcpTransport({ nodeId, clusterId: "jobs", peers, listen });
await transport.start();
const queue = listen
  ? await createMessageQueue({ directory, voters, checkpointBytes: 16_384 }, { transport })
  : connectMessageQueue({ nodes: voters }, { transport });
const jobs = queue.topic("jobs");
const record = (event) =>
  appendFileSync(events, `${JSON.stringify({ ...event, worker: nodeId })}\n`);
const broker = () => queue.constructor.partsOf(queue).broker;
let worker;

async function runJob({ value: { id, ms = 10, fails, crashes }, attempt, signal }) {
  record({ kind: "started", id });
  await sleep(ms, undefined, { signal });
  if (crashes) process.kill(process.pid, "SIGKILL");
  if (attempt <= fails) throw new Error("failed");
  record({ kind: "succeeded", id });
}

const commands = {
  create: () => queue.createTopic("jobs"),
  async publish(messages) {
    const outcomes = await Promise.all(messages.map((message) => jobs.publish(message)));
    return outcomes.every(({ kind }) => kind === "committed");
  },
  work(options) {
    const onWarning = ({ message }) => record({ kind: "warning", message });
    worker = jobs.work({ group: "g", graceMs: 60_000, onWarning, ...options }, runJob);
  },
  lag: async () => (await queue.lag("g"))[0].lag,
  async deadLetters() {
    const ids = [];
    for await (const { value } of jobs.deadLetters().list()) ids.push(value.id);
    return ids;
  },
  retry: () => jobs.deadLetters().retry("all"),
  state: () => broker().state,
  leads: () => broker().leads,
  prune: () => broker().command("forgetIdle", {}),
  transferTo: (node) => broker().leads && queue.raft.transferLeadership(node).catch(() => {}),
  async stop() {
    await worker?.stop();
    await queue.close();
  },
};
process.on("message", ({ name, argument }) => {
  void Promise.resolve(commands[name](argument)).then((result) => process.send({ result }));
});
process.send({});
