import type { Batch } from "../core/sources/batch.ts";
import { encodeState } from "../core/state/layer.ts";
import { v8Codec } from "../checkpoint/v8-codec.ts";
import type { KafkaRecord } from "../connectors/kafka/kafka-record.ts";
import type { MovedRecord, Progress, Received, Sent } from "./repartition.ts";

/**
 * The value of a Kafka record without a key, in V8's format. Records with a key belong to
 * `Handover` or `TaskAlignment`.
 */
type Message = { readonly edge: string } & (
  | { readonly values: readonly unknown[]; readonly timestampsMs: readonly number[] }
  | Progress
);

/** A message's offset, and the number of its events that have been processed. */
export interface MessagePosition {
  readonly offset: number;
  readonly index: number;
}

/** A message with several records is split above this size. Brokers accept 1 MiB by default. */
const MAX_MESSAGE_BYTES = 2 ** 19;

/** Packs the records for each edge and task into few messages. Reports follow, in their order. */
export function messagesOf(
  events: readonly Sent[],
): readonly { readonly partition: number; readonly value: Buffer }[] {
  const byEdge = new Map<string, MovedRecord[][]>();
  const reports = [];
  for (const event of events) {
    if ("writer" in event) {
      const { target: partition, ...progress } = event;
      reports.push({ partition, value: encode(progress) });
      continue;
    }
    let byTarget = byEdge.get(event.edge);
    if (!byTarget) byEdge.set(event.edge, (byTarget = []));
    (byTarget[event.target] ??= []).push(event);
  }
  const moved = [...byEdge].flatMap(([edge, byTarget]) =>
    byTarget.flatMap((records, partition) => {
      return pack(edge, records).map((value) => ({ partition, value }));
    }),
  );
  return [...moved, ...reports];
}

function pack(edge: string, records: readonly MovedRecord[]): readonly Buffer[] {
  const values = records.map(({ value }) => value);
  const bytes = encode({ edge, values, timestampsMs: records.map((one) => one.timestampMs) });
  if (bytes.length <= MAX_MESSAGE_BYTES || records.length === 1) return [bytes];
  const middle = records.length >> 1;
  return [...pack(edge, records.slice(0, middle)), ...pack(edge, records.slice(middle))];
}

function encode(message: Message): Buffer {
  return encodeState(v8Codec, message, () => `a record for ${message.edge}`) as Buffer;
}

/** Unpacks a batch of messages, without the events before `start`. */
export function eventsOf(
  batch: Batch<Pick<KafkaRecord, "key" | "value" | "offset">>,
  start: MessagePosition | undefined,
): Batch<Received> {
  const records: Received[] = [];
  /**
   * Each message's offset, and the index that its first event has in `records`. The index is
   * negative if `start` lies inside the message.
   */
  const firsts: { readonly offset: number; readonly at: number }[] = [];
  const doneIn = (offset: number): number => (offset === start?.offset ? start.index : 0);
  for (const { key, value, offset } of batch.records) {
    if (key) continue;
    const message = v8Codec.decode(value as Buffer) as Message;
    firsts.push({ offset, at: records.length - doneIn(offset) });
    if ("writer" in message) {
      records.push(message);
      continue;
    }
    const { edge, values, timestampsMs } = message;
    for (let at = doneIn(offset); at < values.length; at++) {
      records.push({ edge, value: values[at], timestampMs: timestampsMs[at] as number });
    }
  }
  const next = batch.position as number;
  return {
    records,
    split: batch.split as string,
    position: { offset: next, index: doneIn(next) },
    positionBefore(index): MessagePosition {
      const { offset, at } = firsts.findLast((first) => first.at <= index) as (typeof firsts)[0];
      return { offset, index: index - at };
    },
  };
}
