import { integerBetween, pause, pick, type Random } from "@quorate/runtime";
import {
  FAULT_KINDS,
  type NodeEnvironment,
  type SimulatedNode,
  type SimulationTarget,
  type SwarmContext,
  type SwarmRun,
  swarmTarget,
} from "@quorate/simulation";
import { withoutFrames } from "@quorate/test-kit/without-frames";
import assert from "node:assert/strict";
import { batchesIn } from "../src/core/record-batch.ts";
import { keyOf } from "../src/core/state.ts";
import { createMessageQueue, type Message, type Topic } from "../src/index.ts";
import { MessageQueue } from "../src/message-queue.ts";
import { pack } from "../src/packing.ts";
import { isTransient, hasCode } from "../src/queue-error.ts";
import { recordsOf } from "../src/records.ts";
import { checkAfterEachCommand } from "./invariants.ts";
import { stopSubscribers } from "./stopping-subscriber.ts";

const ATTEMPTS = 3;
/** Makes messages large enough that a lagging node soon needs a snapshot. */
const PADDING = { padding: ".".repeat(3_000) };
const TOPICS = {
  events: { partitions: 2 },
  "events.dead": {},
  latest: { retention: { byKey: true } },
  recent: { retention: { bytes: 10_000 } },
};
type Name = keyof typeof TOPICS;

/** A published message. Its value is its index in the list of all published messages. */
interface Sent {
  readonly topic: Name;
  readonly key: string;
  readonly publisher: MessageQueue;
  outcome?: Awaited<ReturnType<Topic<number>["publish"]>>;
}

/** Complete nodes. Each also runs a publisher, a subscriber and a worker, which crash with it. */
const target: SimulationTarget = swarmTarget<MessageQueue>({
  name: "message-queue",
  coverage: [
    "unknown",
    "dead letters",
    "delivered again",
    "compacted",
    "dropped",
    "snapshots received",
    "commits during a stop",
    "stops from inside a loop",
  ],
  clusterSizes: [1, 3, 3],
  durationMs: 20_000,
  faults: FAULT_KINDS.filter((kind) => kind !== "wipe" && kind !== "bit-rot"),
  unreliableMessages: true,
  begin: (context) => new QueueRun(context),
});
export default target;

class QueueRun implements SwarmRun<MessageQueue> {
  readonly #context: SwarmContext<MessageQueue>;
  readonly #sent: Sent[] = [];
  /** The values delivered to subscribers, by partition and offset. */
  readonly #delivered = new Map<string, number>();
  readonly #done = new Set<number>();
  /** The state after each log index, from the first node that was observed at that index. */
  readonly #states = new Map<number, string>();
  #found: ReadonlyMap<Name, readonly Message<number>[]> | undefined;
  #reader: MessageQueue | undefined;

  constructor(context: SwarmContext<MessageQueue>) {
    this.#context = context;
  }

  async boot(environment: NodeEnvironment): Promise<MessageQueue> {
    const context = this.#context;
    const { name, transport, random } = environment;
    await transport.start();
    const queue = await createMessageQueue(
      {
        directory: "/queue",
        voters: context.swarm.names,
        bootstrap: true,
        timeoutMs: pick(random, [1_000, 8_000]),
        checkpointBytes: pick(random, [2_048, 6_000, 50_000]),
        segmentBytes: 20_000,
        cleanEveryMs: 3_000,
      },
      environment,
    );
    const { machine } = MessageQueue.partsOf(queue).broker.raft;
    checkAfterEachCommand(machine, (error) => this.#context.world.fail(error));
    queue.onFailure(() => context.replace(name, (instance) => instance === queue));
    this.#use(queue, environment).catch(
      (error: unknown) => hasCode(error, "closed") || context.world.fail(error),
    );
    return queue;
  }

  startUsers(): void {
    const { world } = this.#context;
    const app = world.node("app", (environment) => {
      stopSubscribers(this.#context, environment).catch((error: unknown) => world.fail(error));
    });
    app.start().catch(() => {});
  }

  onStartFailed(_: SimulatedNode, error: unknown): "retry" {
    if ((error as { code?: string }).code === "damaged") throw error;
    return "retry";
  }

  leader(): string | undefined {
    return this.#context.running().find(({ instance }) => instance?.raft.status().role === "leader")
      ?.name;
  }

  describe(queue: MessageQueue): string {
    return queue.explain().join("; ");
  }

  check(): void {
    for (const { instance, name } of this.#context.running()) {
      const status = instance?.raft.status();
      if (!status || status.role === "stopped") continue;
      const state = pack(MessageQueue.partsOf(instance!).broker.state).toString();
      assert(
        state === (this.#states.get(status.appliedIndex) ?? state),
        `${name} has a different state at index ${status.appliedIndex}`,
      );
      this.#states.set(status.appliedIndex, state);
    }
  }

  isSettled(core: readonly SimulatedNode<MessageQueue>[]): boolean {
    // A member that can send but not receive would hold its partitions forever.
    for (const node of this.#context.nodes) if (!core.includes(node) && node.instance) node.kill();
    const { instance } = core.find(({ name }) => name === this.leader()) ?? {};
    if (instance && this.#reader !== instance) {
      this.#reader = instance;
      this.#readAll(instance)
        .catch(
          (error: unknown) =>
            isTransient(error) ||
            hasCode(error, "closed", "unknown-group", "out-of-range") ||
            this.#context.world.fail(error),
        )
        .finally(() => (this.#reader = undefined));
    }
    return this.#found !== undefined;
  }

  checkEnd(core: readonly SimulatedNode<MessageQueue>[]): void {
    for (const { instance } of core)
      this.#context.cover("snapshots received", instance?.raft.metrics().snapshotsReceived ?? 0);
  }

  async #use(queue: MessageQueue, environment: NodeEnvironment): Promise<void> {
    const { clock, random } = environment;
    for (const [name, settings] of Object.entries(TOPICS)) {
      while (
        !(await queue.createTopic(name, settings).then(
          () => true,
          (error: unknown) => !isTransient(error) && Promise.reject(error),
        ))
      );
    }
    const events = queue.topic<number>("events");
    const member = { sessionTimeoutMs: 6_000, onWarning: () => {} };
    const worker = events.work(
      { ...member, group: "workers", concurrency: 20, attempts: ATTEMPTS, backoffMs: 200 },
      async ({ value, attempt }) => {
        if (attempt > ATTEMPTS)
          this.#context.world.fail(new Error(`job ${value} has attempt ${attempt}`));
        await pause(clock, 50 * random.next(), []);
        if (value % 11 !== 0 && (value % 3 !== 0 || attempt > 1)) return this.#done.add(value);
        throw withoutFrames(new Error("it fails"));
      },
    );
    const subscribe = async (): Promise<void> => {
      for await (const batch of events.subscribe({
        ...member,
        group: "readers",
        maxMessages: 10,
      })) {
        for (const { partition, offset, value } of batch.messages) {
          const before = this.#delivered.get(`${partition}/${offset}`);
          assert.equal(before ?? value, value, "a delivered message was replaced");
          if (before !== undefined) this.#context.cover("delivered again");
          this.#delivered.set(`${partition}/${offset}`, value);
        }
        await pause(clock, 200 * random.next(), []);
        while ((await batch.commit()).kind === "unknown");
      }
    };
    const publish = async (): Promise<void> => {
      while (!this.#context.core) {
        for (let left = integerBetween(random, 1, 4); left > 0; left--)
          this.#publish(queue, random);
        await pause(clock, 800 * random.next(), []);
      }
    };
    await Promise.all([worker.done, subscribe(), publish(), this.#audit(queue, environment)]);
  }

  /** Checks this node's replica, because readers only see the leader's. */
  async #audit(queue: MessageQueue, { name, clock }: NodeEnvironment): Promise<void> {
    const { broker, link } = MessageQueue.partsOf(queue);
    const key = keyOf(
      (await link.call("topic", { name: "events" }, { timeoutMs: Infinity })).id,
      0,
    );
    while (!link.closed.aborted) {
      await pause(clock, 3_000, []);
      const own = await broker.fetch({ key, offset: 0, maxBytes: Infinity }).catch(() => undefined);
      assert.equal(broker.damage, undefined);
      assert(
        !own || [...batchesIn(own.records)].flatMap(recordsOf).length === own.end,
        `${name} is missing messages`,
      );
    }
  }

  #publish(publisher: MessageQueue, random: Random): void {
    const topic = pick<Name>(random, ["events", "events", "latest", "recent"]);
    const sent: Sent = { topic, publisher, key: `k${integerBetween(random, 1, 8)}` };
    const value = this.#sent.push(sent) - 1;
    publisher
      .topic(topic)
      .publish({ key: sent.key, value, headers: PADDING, delayMs: pick(random, [0, 0, 500]) })
      .then(
        (outcome) => {
          sent.outcome = outcome;
          this.#context.operations++;
          if (outcome.kind === "unknown") this.#context.cover("unknown");
        },
        (error: unknown) => this.#context.world.fail(error),
      );
  }

  /** Checks all topics once both groups have caught up. Ignores messages acknowledged meanwhile. */
  async #readAll(queue: MessageQueue): Promise<void> {
    const sent = this.#sent.map((each) => ({ ...each }));
    const lags = [await queue.lag("readers"), await queue.lag("workers")];
    if (lags.some((all) => all.length === 0 || all.some(({ lag }) => lag > 0))) return;
    const found = new Map<Name, Message<number>[]>();
    for (const name of Object.keys(TOPICS) as Name[]) {
      found.set(name, []);
      for await (const message of queue.topic<number>(name).read()) found.get(name)!.push(message);
    }
    for (const name of ["events", "latest", "recent"] as const)
      this.#checkTopic(name, found.get(name)!, sent);
    const dead = found.get("events.dead")!.map(({ value }) => value);
    assert.equal(new Set(dead).size, dead.length, "a job has two dead letters");
    this.#context.cover("dead letters", dead.length);
    for (const { partition, offset, value } of found.get("events")!) {
      if (lags.some((all) => offset >= all[partition]!.offset)) continue;
      assert.equal(
        this.#delivered.get(`${partition}/${offset}`),
        value,
        `${value} was not delivered`,
      );
      assert(this.#done.has(value) || dead.includes(value), `job ${value} is lost`);
    }
    this.#found = found;
  }

  #checkTopic(name: Name, messages: readonly Message<number>[], sent: readonly Sent[]): void {
    for (const [at, { value, partition }] of messages.entries()) {
      const { topic, publisher, outcome } = sent[value]!;
      assert(topic === name && outcome?.kind !== "rejected", `${value} must not be in ${name}`);
      const last = messages
        .slice(0, at)
        .findLast(
          (each) => each.partition === partition && sent[each.value]!.publisher === publisher,
        );
      assert(value > (last?.value ?? -1), `${value} is duplicated or out of order`);
    }
    for (const [value, { topic, key, outcome }] of sent.entries()) {
      if (topic !== name || outcome?.kind !== "committed") continue;
      const { partition, offset } = outcome;
      const there = messages.find((each) => each.partition === partition && each.offset === offset);
      if (!there && name === "recent" && offset < (messages[0]?.offset ?? 0))
        this.#context.cover("dropped");
      else if (
        !there &&
        name === "latest" &&
        messages.some((each) => each.key === key && each.offset > offset)
      )
        this.#context.cover("compacted");
      else assert.equal(there?.value, value, `${value} was acknowledged, and is lost`);
    }
  }
}
