import {
  type Agent,
  type ClientRequest,
  get,
  type IncomingMessage,
  type OutgoingHttpHeaders,
} from "node:http";
import { get as getSecure } from "node:https";
import type { Clock } from "@quorate/runtime";
import { createParser, type EventSourceMessage } from "eventsource-parser";
import { StreamError } from "../../base/stream-error.ts";
import type { OnInvalid } from "../shared/decoding.ts";
import { describeUrl, reasonOf } from "../shared/failures.ts";
import { available } from "../reconnect/available.ts";

export interface ConnectionOptions {
  readonly url: string;
  readonly headers: OutgoingHttpHeaders;
  readonly agent: Agent | undefined;
  readonly maxEventBytes: number;
  readonly maxSilenceMs: number;
  readonly signal: AbortSignal;
  readonly onRetry: (retryMs: number) => void;
  /** Called for an event that exceeds `maxEventBytes`. Without it, such an event is an error. */
  readonly onTooLarge?: OnInvalid<EventSourceMessage> | undefined;
}

/**
 * Requests the events after `lastEventId`. Resolves to `undefined` if the server responds with 204,
 * which means that there will be no more events.
 *
 * @throws {StreamError} `position-lost` for a 410, and `unavailable` for any other response that a
 * retry would not change. An error of another class can be retried.
 */
export async function connect(
  options: ConnectionOptions,
  lastEventId: string | undefined,
  clock: Clock,
): Promise<IncomingMessage | undefined> {
  const { url, maxSilenceMs } = options;
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    const request = sendRequest(options, lastEventId);
    const timer = clock.setTimer(maxSilenceMs, () => {
      request.destroy(new Error(`no response within ${maxSilenceMs} ms`));
    });
    request.on("close", () => timer.cancel());
    request.on("error", reject);
    request.on("response", (message) => {
      timer.cancel();
      resolve(message);
    });
  });
  const { statusCode: status = 0 } = response;
  const type = response.headers["content-type"] ?? "";
  if (status === 200 && /^text\/event-stream\s*(;|$)/i.test(type)) return response;
  response.destroy();
  if (status === 204) return undefined;
  if (status >= 500 || status === 429 || status === 408) {
    throw new Error(`the server responded with ${status}`);
  }
  const text = `${describeUrl(url)} responded with ${status}`;
  if (status === 410 && lastEventId !== undefined) {
    throw new StreamError("position-lost", `${text}: it no longer has the events to resume from`);
  }
  const detail = status === 200 ? ` and ${type || "no content type"}, not text/event-stream` : "";
  const isDenied = status === 401 || status === 403;
  const advice = isDenied ? "Pass credentials in the headers option" : "Correct the url option";
  throw new StreamError("unavailable", `${text}${detail}. ${advice}`);
}

/** @throws {StreamError} `invalid-option` if Node.js rejects a header or the agent. */
function sendRequest(
  { url, headers: ownHeaders, agent, signal }: ConnectionOptions,
  lastEventId: string | undefined,
): ClientRequest {
  const headers = {
    accept: "text/event-stream",
    "cache-control": "no-cache",
    ...ownHeaders,
    // A header carries UTF-8 byte by byte (Fetch, section 2.2.2).
    ...(lastEventId && { "last-event-id": Buffer.from(lastEventId).toString("latin1") }),
  };
  try {
    return (/^https:/i.test(url) ? getSecure : get)(url, { headers, signal, agent });
  } catch (cause) {
    const message = `cannot request ${describeUrl(url)}: ${reasonOf(cause)}`;
    throw new StreamError("invalid-option", message, { cause });
  }
}

/** The events that arrived together. */
export interface Received {
  readonly events: readonly EventSourceMessage[];
  /** The last ID received. An ID without an event also counts (WHATWG HTML, section 9.2.6). */
  readonly lastId: string | undefined;
  /** Number of events after `lastId`, or of all events if there is no ID. */
  readonly unmarked: number;
}

/**
 * Parses the events of one connection. An incomplete event at the end is discarded.
 *
 * @throws {StreamError} `invalid-record` if an event exceeds `maxEventBytes`.
 */
export async function* eventsOf(
  response: IncomingMessage,
  { url, maxEventBytes, maxSilenceMs, onRetry, onTooLarge }: ConnectionOptions,
  clock: Clock,
): AsyncGenerator<Received, void> {
  let place = "the first event";
  /** Set while the rest of an oversized event is skipped. */
  let tooLarge: StreamError | undefined;
  const skipEvent = (): void => {
    const text = `${describeUrl(url)}: ${place} exceeds maxEventBytes (${maxEventBytes})`;
    tooLarge = new StreamError("invalid-record", text);
    if (!onTooLarge) throw tooLarge;
  };
  let events: EventSourceMessage[] = [];
  const parser = createParser({
    maxBufferSize: maxEventBytes,
    onRetry,
    onError: ({ type }) => void (type === "max-buffer-size-exceeded" && skipEvent()),
    // The parser does not check the size of an event that arrives in one piece.
    onEvent: (event) => void (event.data.length > maxEventBytes ? skipEvent() : events.push(event)),
  });
  const decoder = new TextDecoder();
  const lines = new Lines();
  /** The ID of the event that is being received. */
  let id: string | undefined;
  for await (const chunks of available<Buffer>(response, { clock, maxSilenceMs })) {
    let lastId: string | undefined;
    // The number of `events` up to and including the one with `lastId`.
    let marked = 0;
    let hasSkipped = false;
    const text = chunks.map((chunk) => lines.add(decoder.decode(chunk, { stream: true }))).join("");
    for (const block of blocksOf(text)) {
      const before = events.length;
      if (!tooLarge) parser.feed(block);
      // Unlike `onId`, this also finds the ID of an event that is skipped.
      const event = events[before];
      id = event ? event.id : (lastIdIn(block) ?? id);
      if (!block.endsWith("\n\n") && block !== "\n") continue;
      if (tooLarge) {
        onTooLarge?.(tooLarge, { id, data: "" });
        parser.reset();
        tooLarge = undefined;
        hasSkipped = true;
      }
      // An empty ID cannot be used to resume.
      if (id) {
        lastId = id;
        place = `an event after ID ${id}`;
        marked = events.length;
      }
      id = undefined;
    }
    if (lines.rest.length > maxEventBytes) {
      skipEvent();
      lines.rest = ":"; // Turns the remainder of the line into a comment.
    }
    const unmarked = events.length - marked;
    if (events.length > 0 || lastId !== undefined || hasSkipped) yield { events, lastId, unmarked };
    events = [];
  }
}

/** Joins pieces of text into complete lines, and converts CR and CR LF to LF. */
class Lines {
  /** The incomplete last line. */
  rest = "";
  #isAfterCr = false;

  add(text: string): string {
    if (text === "") return "";
    // This LF completes the CR LF of the previous piece.
    const own = this.#isAfterCr && text.startsWith("\n") ? text.slice(1) : text;
    this.#isAfterCr = text.endsWith("\r");
    const plain = own.includes("\r") ? own.replaceAll(/\r\n?/g, "\n") : own;
    const end = plain.lastIndexOf("\n") + 1;
    const whole = end === 0 ? "" : this.rest + plain.slice(0, end);
    this.rest = end === 0 ? this.rest + plain : plain.slice(end);
    return whole;
  }
}

/** Splits lines after each empty line. The last block may be incomplete. */
function* blocksOf(text: string): Generator<string> {
  for (let from = 0; from < text.length;) {
    const isEmpty = text.startsWith("\n", from);
    const at = isEmpty ? from : text.indexOf("\n\n", from) + 1;
    const end = isEmpty || at > 0 ? at + 1 : text.length;
    yield text.slice(from, end);
    from = end;
  }
}

function lastIdIn(lines: string): string | undefined {
  const ids = Array.from(lines.matchAll(/(?<=^|\n)id(?:: ?([^\n]*))?\n/g), ([, id = ""]) => id);
  return ids.findLast((id) => !id.includes("\0"));
}
