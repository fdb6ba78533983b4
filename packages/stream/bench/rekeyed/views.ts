import { integerBetween, seededRandom } from "@quorate/runtime";
import { kafkaSink } from "../../src/kafka.ts";
import type { Broker } from "../../test/connectors/kafka/broker.ts";
import type { View } from "../../test/peers/count-views.ts";

/** The content of the input topics. */
export interface Backlog {
  readonly messages: number;
  readonly partitions: number;
  /** The expected output, such as `PAGE START COUNT` for each window that the backlog closes. */
  readonly counts: ReadonlySet<string>;
}

export const WINDOW_MS = 60_000;
/**
 * The input is in order, but Kafka Streams takes the highest timestamp of any partition as the time
 * after repartitioning. It needs a grace period that covers the skew between the partitions.
 */
export const GRACE_MS = 600_000;
/** Event time from the first message to the end of the last window that closes. */
const CLOSED_MS = 60 * WINDOW_MS;
const PAGES = 1_000;
const BATCH_MESSAGES = 5_000;

/**
 * Creates the topic `views`, with JSON messages that are keyed by ID and evenly spaced in time. One
 * more message for each page follows, and only these close the last window of `counts`.
 */
export async function writeViews(
  broker: Broker,
  count: number,
  partitions: number,
): Promise<Backlog> {
  await broker.createTopic("views", partitions);
  const writer = await kafkaSink<View>({
    brokers: [broker.address],
    topic: "views",
    encode: (view) => ({ key: view.id, value: JSON.stringify(view) }),
  }).open({ id: "views", subtask: 0, subtasks: 1 });
  const random = seededRandom("views");
  const spanMs = CLOSED_MS + GRACE_MS;
  // Recent times, because brokers delete messages by their timestamps.
  const firstMs = windowStart(Date.now() - spanMs);
  const counts = new Map<string, number>();
  const messages = count + PAGES;
  let batch: View[] = [];
  for (let at = 0; at < messages; at++) {
    const isClosing = at >= count;
    const page = `/page/${isClosing ? at - count : integerBetween(random, 0, PAGES - 1)}`;
    const atMs = firstMs + (isClosing ? spanMs + 1 : Math.floor((at * spanMs) / count));
    batch.push({ id: `view-${at}`, page, user: `user-${integerBetween(random, 0, 99_999)}`, atMs });
    const window = `${page} ${windowStart(atMs)}`;
    if (atMs < firstMs + CLOSED_MS) counts.set(window, (counts.get(window) ?? 0) + 1);
    if (batch.length < BATCH_MESSAGES && at < messages - 1) continue;
    await writer.write(batch);
    batch = [];
  }
  await writer.close?.();
  return {
    messages,
    partitions,
    counts: new Set([...counts].map(([window, n]) => `${window} ${n}`)),
  };
}

function windowStart(atMs: number): number {
  return atMs - (atMs % WINDOW_MS);
}
