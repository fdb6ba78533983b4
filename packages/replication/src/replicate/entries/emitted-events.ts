import { is } from "@quorate/runtime/options/internal";
import { ReplicationError, validate } from "../../replication-error.ts";
import { ValueCopier } from "../state/value-copier.ts";

export interface EmittedEvent {
  readonly topic: string;
  readonly value: unknown;
  /** Estimated size in memory. */
  readonly bytes: number;
  /** In a round, the position of its call in the batch. Release 0.3.0 writes none. */
  readonly call?: number;
}

/** An event of a call that was applied. */
export interface TopicEvent extends EmittedEvent {
  readonly index: number;
}

const MAX_TOPIC_BYTES = 200;
/** Estimated size of all events of one call. */
const MAX_EMITTED_BYTES = 4 * 1024 * 1024;
/** Estimated memory of a `TopicEvent` without its topic and value. */
const EVENT_BYTES = 100;

/** @throws {ReplicationError} `invalid-option`, `too-large`. */
export function requireTopic(topic: string): void {
  validate.argument("topic", topic, is.nonEmptyString);
  const bytes = Buffer.byteLength(topic);
  if (bytes <= MAX_TOPIC_BYTES) return;
  const message = `the topic takes ${bytes} bytes, and the limit is ${MAX_TOPIC_BYTES}`;
  throw new ReplicationError("too-large", message);
}

/** The events of one call. */
export class EmittedEvents {
  readonly all: EmittedEvent[] = [];
  #bytes = 0;

  add(topic: string, event: unknown): void {
    requireTopic(topic);
    const copier = new ValueCopier();
    const value = copier.copy(event, "emit(): event");
    const bytes = copier.bytes + 2 * topic.length + EVENT_BYTES;
    if (this.#bytes + bytes > MAX_EMITTED_BYTES) {
      const message = `the events of this call take about ${this.#bytes + bytes} bytes, and the limit is ${MAX_EMITTED_BYTES}`;
      throw new ReplicationError("too-large", message);
    }
    this.#bytes += bytes;
    this.all.push({ topic, value, bytes });
  }
}
