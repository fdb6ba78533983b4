import {
  connectMessageQueue,
  type PublishOutcome,
  type QueueClient,
  type Topic,
} from "@quorate/message-queue";
import { createTcpTransport, type TcpTransport } from "@quorate/transport/tcp";
import { pause } from "../pause.ts";
import type { Workload, WorkloadContext } from "./workload.ts";

/** The outcomes of the messages published to the queue. */
export interface QueueResult {
  readonly acknowledged: number;
  readonly unknown: number;
  /** Messages delivered to a consumer group member while faults were being injected. */
  readonly delivered: number;
  /**
   * The first few violations: messages that were lost, duplicated, reordered, rolled back after
   * delivery, or stored despite being rejected.
   */
  readonly violations: readonly string[];
}

const PUBLISHERS = 8;
const PARTITIONS = 4;
const PAUSE_MS = 20;
/** Request timeout. Shorter than some faults, so that some publishes have an unknown outcome. */
const TIMEOUT_MS = 3_000;
const ADMIN_TIMEOUT_MS = 60_000;
/** Pads each message so that the queue writes a checkpoint every few seconds. */
const HEADERS = { padding: ".".repeat(4_000) };
const MAX_VIOLATIONS = 10;

/** Publishes increasing numbers and reads them in a consumer group. */
export class QueueWorkload implements Workload<QueueResult> {
  readonly #context: WorkloadContext;
  readonly #transport: TcpTransport;
  readonly #client: QueueClient;
  readonly #adminClient: QueueClient;
  /** Publish outcomes, indexed by the published number. */
  readonly #outcomes: Promise<PublishOutcome>[] = [];
  readonly #delivered: (readonly [position: string, value: number])[] = [];

  constructor(context: WorkloadContext) {
    const { clusterId, addresses: peers } = context.cluster;
    const transport = createTcpTransport({ nodeId: "publisher", clusterId, peers });
    const connect = (timeoutMs: number) =>
      connectMessageQueue({ nodes: Object.keys(peers), timeoutMs }, { transport });
    this.#context = context;
    this.#transport = transport;
    this.#client = connect(TIMEOUT_MS);
    this.#adminClient = connect(ADMIN_TIMEOUT_MS);
  }

  async run(signal: AbortSignal): Promise<void> {
    await this.#transport.start();
    await this.#adminClient.createTopic("numbers", { partitions: PARTITIONS });
    const topic = this.#client.topic<number>("numbers");
    const publish = async (): Promise<void> => {
      while (!signal.aborted) {
        this.#outcomes.push(topic.publish({ value: this.#outcomes.length, headers: HEADERS }));
        await this.#outcomes.at(-1);
        this.#context.onOperation();
        await pause(PAUSE_MS, signal);
      }
    };
    await Promise.all([
      this.#subscribe(topic, signal),
      ...Array.from({ length: PUBLISHERS }, publish),
    ]);
  }

  async finish(): Promise<QueueResult> {
    const outcomes = await Promise.all(this.#outcomes);
    const violations: string[] = [];
    const stored = new Map<string, number>();
    for await (const { partition, offset, value } of this.#adminClient
      .topic<number>("numbers")
      .read()) {
      if (value <= (stored.get(`${partition}/${offset - 1}`) ?? -1))
        violations.push(`${value} is duplicated or out of order`);
      if (outcomes[value]?.kind === "rejected")
        violations.push(`${value} was rejected but is stored`);
      stored.set(`${partition}/${offset}`, value);
    }
    const acknowledged = outcomes.flatMap((each, value) =>
      each.kind === "committed" ? [[`${each.partition}/${each.offset}`, value] as const] : [],
    );
    for (const [position, value] of [...acknowledged, ...this.#delivered]) {
      if (stored.get(position) !== value)
        violations.push(`${value} was lost from partition/offset ${position}`);
    }
    return {
      acknowledged: acknowledged.length,
      unknown: outcomes.filter(({ kind }) => kind === "unknown").length,
      delivered: this.#delivered.length,
      violations: violations.slice(0, MAX_VIOLATIONS),
    };
  }

  async stop(): Promise<void> {
    await Promise.all([this.#client.close(), this.#adminClient.close()]);
    await this.#transport.stop();
  }

  async #subscribe(topic: Topic<number>, signal: AbortSignal): Promise<void> {
    for await (const batch of topic.subscribe({ group: "readers", signal })) {
      for (const { partition, offset, value } of batch.messages)
        this.#delivered.push([`${partition}/${offset}`, value]);
      await batch.commit();
    }
  }
}
