import type { IncomingMessage, ServerResponse } from "node:http";
import {
  CLOCK_AND_RANDOM,
  describeValue,
  is,
  type OptionRules,
} from "@quorate/runtime/options/internal";
import { andThen } from "../../base/and-then.ts";
import { validate } from "../../base/stream-error.ts";
import {
  BROADCAST_RULES,
  type BroadcastDependencies,
  type BroadcastOptions,
  broadcastSink,
  type BroadcastSink,
} from "../broadcast/broadcast-sink.ts";
import { strictString } from "../shared/encoding.ts";

type EncodedEvent = string | { readonly event: string; readonly data: string };

/** Options for `sseSink`. */
export interface SseSinkOptions<T, Encoded = EncodedEvent> extends BroadcastOptions {
  /** Returns the data of an event, or its type and data. It may be async. @default JSON.stringify */
  readonly encode?: (record: T) => Encoded;
  /** Delay that clients are asked to wait before they reconnect, in ms. @default 1000 */
  readonly retryMs?: number;
}

const RULES: OptionRules<SseSinkOptions<unknown>> = {
  ...BROADCAST_RULES,
  encode: is.function,
  retryMs: is.number({ min: 0 }),
};

/** A sink that serves server-sent events. */
export interface SseSink<T> extends BroadcastSink<T> {
  /**
   * Responds with the events after the request's `Last-Event-ID`, or with new events if it has
   * none. Responds with 410 if those events are no longer retained, and with 503 before the
   * pipeline starts, after the sink stops, or at `maxClients`. Your server handles routing,
   * authentication and CORS; call `response.setHeader` first to add headers.
   */
  readonly handle: (request: IncomingMessage, response: ServerResponse) => void;
}

/**
 * Sends records as server-sent events (WHATWG HTML, section 9.2) to the clients of your HTTP
 * server. An event is sent when its checkpoint is committed, and keeps its ID across restarts. A
 * client that reconnects with its last ID receives each event once and in order, or a 410. The sink
 * retains `replayBytes` of events; after a process crash, only those of the last checkpoint.
 *
 * @throws {StreamError} `invalid-option`
 */
export function sseSink<T>(
  options: SseSinkOptions<T, EncodedEvent | PromiseLike<EncodedEvent>> = {},
  dependencies: BroadcastDependencies = {},
): SseSink<T> {
  const checked = validate.options("sseSink", options, RULES);
  validate.options("sseSink", dependencies, CLOCK_AND_RANDOM);
  const { encode = (record: T): string => JSON.stringify(record), retryMs = 1_000 } = checked;
  const toEvent = encode === String ? strictString : encode;
  const { broadcaster, sink } = broadcastSink<T>(
    (record, id) => andThen(toEvent(record), (event) => `id: ${id}\n${eventText(event)}`),
    checked,
    dependencies,
  );
  const handle = (request: IncomingMessage, response: ServerResponse): void => {
    const header = request.headers["last-event-id"];
    const after = typeof header === "string" && header !== "" ? header : undefined;
    const admitted = broadcaster.admits(after);
    if (admitted !== "yes") {
      response.writeHead(admitted === "late" ? 410 : 503).end();
      return;
    }
    response.writeHead(200, { "content-type": "text/event-stream", "cache-control": "no-cache" });
    // The ID lets a client that disconnects before its first event resume from here.
    response.write(`retry: ${retryMs}\nid: ${after ?? broadcaster.idOf(broadcaster.next - 1)}\n\n`);
    const outlet = {
      write: ({ bytes }: { readonly bytes: Uint8Array }) => response.write(bytes),
      disconnect: () => response.destroy(),
      // A full buffer needs no heartbeat, and must not grow because of one.
      heartbeat: () => void (response.writableNeedDrain || response.write(":\n\n")),
      end: () => response.end(),
    };
    const client = broadcaster.add(outlet, after);
    response.on("drain", () => client.drained());
    response.on("close", () => client.remove());
  };
  return Object.defineProperties({ ...sink, handle }, Object.getOwnPropertyDescriptors(sink));
}

function eventText(encoded: EncodedEvent): string {
  const { event = "", data } = typeof encoded === "string" ? { data: encoded } : Object(encoded);
  if (typeof data !== "string") {
    const expected = "a string or { event, data } with strings";
    throw new TypeError(`encode must return ${expected}, not ${describeValue(encoded)}`);
  }
  const lines = data.split(/\r\n|\r|\n/).map((line) => `data: ${line}\n`);
  // A line feed in the type would start another field.
  const type = event === "" ? "" : `event: ${event.replaceAll(/[\r\n]/g, " ")}\n`;
  return `${type}${lines.join("")}\n`;
}
