import { seededRandom } from "@quorate/runtime";
import { VirtualClock } from "@quorate/runtime/testing";
import { createMemoryNetwork, TransportError } from "@quorate/transport";
import { setImmediate } from "node:timers/promises";
import { connectMessageQueue, createMessageQueue } from "../src/index.ts";
import { MessageQueue } from "../src/message-queue.ts";
import { pack, unpack } from "../src/packing.ts";

export const never = () => new Promise(() => {});

/** Fires each timer only after all pending promise callbacks have run, however long their chain. */
class SettlingClock extends VirtualClock {
  readonly #dueTimes = new Set<{ atMs: number }>();

  override setTimer(delayMs, fire) {
    const due = { atMs: this.now() + Math.max(0, delayMs) };
    this.#dueTimes.add(due);
    const timer = super.setTimer(delayMs, () => {
      this.#dueTimes.delete(due);
      fire();
    });
    return {
      cancel: () => {
        this.#dueTimes.delete(due);
        timer.cancel();
      },
    };
  }

  override async advance(ms) {
    const endMs = this.now() + ms;
    await setImmediate();
    do await this.#step(endMs);
    while (this.now() < endMs);
  }

  override async until(promise) {
    let isSettled = false;
    void Promise.allSettled([promise]).then(() => (isSettled = true));
    await setImmediate();
    for (const endMs = this.now() + 60_000; this.now() < endMs; await this.#step(endMs))
      if (isSettled) return promise;
    throw new Error("the promise did not settle within a minute of virtual time");
  }

  async #step(endMs) {
    const nextMs = Math.min(endMs, ...[...this.#dueTimes].map(({ atMs }) => atMs));
    await super.advance(Math.max(0, nextMs - this.now()));
    await setImmediate();
  }
}

/** One node with the topic "t", and client processes that can be cut off, all in virtual time. */
export async function virtualQueue(settings = {}, nodeOptions = {}) {
  const clock = new SettlingClock();
  const env = { clock, random: seededRandom(1) };
  const network = createMemoryNetwork({}, env);
  const transportOf = async (name) => {
    const transport = network.transport(name);
    await transport.start();
    return transport;
  };
  const run = (promise) => clock.until(promise);
  const queue = await run(
    createMessageQueue(nodeOptions, { ...env, transport: await transportOf("n1") }),
  );
  await run(queue.createTopic("t", settings));
  let processes = 0;

  const connect = async () => {
    const transport = await transportOf(`app${++processes}`);
    const app = {
      isCutOff: false,
      /** Every call, as `{ name, argument, bytes }`; `bytes` includes the response. */
      calls: [],
      warnings: [],
      rewrite: (argument) => argument,
      loses: (_name) => false,
      lossCode: "timeout",
      transport,
      work: (options, handle) =>
        client.topic("t").work({ ...defaults, ...options }, (job) => handle(job, app)),
    };
    const request = async (node, protocol, bytes, options) => {
      if (app.isCutOff) throw new TransportError("unreachable", "cut off");
      const [name, argument] = unpack(bytes);
      const call = { name, argument, bytes: bytes.length };
      app.calls.push(call);
      const rewritten = pack([name, app.rewrite(argument)]);
      const response = await transport.request(node, protocol, rewritten, options);
      call.bytes += response.length;
      if (app.loses(name)) throw new TransportError(app.lossCode, "the response was lost");
      return response;
    };
    const client = connectMessageQueue(
      { nodes: ["n1"], timeoutMs: 1_000 },
      { ...env, transport: { nodeId: transport.nodeId, request, onRequest() {} } },
    );
    const defaults = {
      group: "g",
      sessionTimeoutMs: 2_000,
      onWarning: ({ message }) => app.warnings.push(message),
    };
    return Object.assign(app, { client, defaults });
  };

  const read = async (topic) => {
    const messages = [];
    if (!(await queue.topics()).some(({ name }) => name === topic)) return messages;
    for await (const message of queue.topic(topic).read()) messages.push(message);
    return messages;
  };
  return {
    clock,
    queue,
    broker: MessageQueue.partsOf(queue).broker,
    run,
    connect,
    sleep: (ms) => new Promise((resolve) => clock.setTimer(ms, resolve)),
    publish: (values, fields = {}) =>
      run(Promise.all(values.map((value) => queue.topic("t").publish({ value, ...fields })))),
    lag: async () => (await run(queue.lag("g"))).reduce((sum, { lag }) => sum + lag, 0),
    deadLetters: () => run(read("t.dead")),
  };
}
