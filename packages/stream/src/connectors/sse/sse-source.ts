import type { Agent, OutgoingHttpHeaders } from "node:http";
import type { Clock } from "@quorate/runtime";
import { is, type OptionRules, required, secret } from "@quorate/runtime/options/internal";
import type { RecordLocation } from "../../base/record-location.ts";
import type { Batch } from "../../core/sources/batch.ts";
import type { Source, SourceContext } from "../../graph/connector.ts";
import { StreamError, validate } from "../../base/stream-error.ts";
import { decodeAll, InvalidRecords, type OnInvalid } from "../shared/decoding.ts";
import { describeUrl } from "../shared/failures.ts";
import {
  POSITIVE_INT32,
  RECONNECT_RULES,
  Reconnection,
  type ReconnectOptions,
} from "../reconnect/reconnection.ts";
import {
  canResume,
  checkNothingLost,
  LOSS_RULES,
  type LossOptions,
  type ResumePosition,
  startPosition,
} from "../reconnect/resume-position.ts";
import { connect, type ConnectionOptions, eventsOf, type Received } from "./connection.ts";
import { drainingReader } from "../shared/draining.ts";
import { clockOf } from "../shared/dependencies.ts";

/** An event as the server sent it. */
export interface SseEvent {
  /** The ID that the source sends as `Last-Event-ID` to resume after this event. */
  readonly id?: string | undefined;
  /** The event type. `undefined` means `message`. */
  readonly event?: string | undefined;
  readonly data: string;
}

/** Options for `sseSource`. */
export interface SseSourceOptions<T> extends ReconnectOptions, LossOptions {
  /** An `http:` or `https:` URL. Redirects are not followed. */
  readonly url: string;
  /** Additional request headers, such as `authorization`. */
  readonly headers?: OutgoingHttpHeaders;
  /** An agent for certificates or a proxy. @default the global agent of Node.js */
  readonly agent?: Agent;
  /**
   * Converts an event to a record. If it throws or rejects, the event is invalid.
   *
   * A promise is awaited before the next event is decoded. If it rejects because a service is
   * unavailable, the source fails with `unavailable`, and `onInvalid` is not called.
   */
  readonly decode: (event: SseEvent) => T;
  /** Called with each invalid event, which is then skipped. By default, the source fails. */
  readonly onInvalid?: OnInvalid<SseEvent>;
  /**
   * The `Last-Event-ID` to send when there is no checkpoint. Without it, the server chooses where
   * to start, so a restart before the first checkpoint fails with `position-lost`.
   *
   * An ID without data also counts as a position. If the server starts each response with one, as
   * `sseSink` does, nothing is lost when a connection breaks before the first event.
   */
  readonly from?: string;
  /**
   * Maximum size of an event, counted in UTF-16 code units. A larger event is invalid and is not
   * buffered, so `onInvalid` receives it with empty `data`.
   *
   * @default 1 MiB
   */
  readonly maxEventBytes?: number;
  /**
   * Time without any data, even a comment, after which the source reconnects, in ms. At most
   * 2^31 - 1.
   *
   * @default 120000
   */
  readonly maxSilenceMs?: number;
}

const RULES: OptionRules<SseSourceOptions<unknown>> = {
  ...RECONNECT_RULES,
  ...LOSS_RULES,
  url: required(secret(is.string)),
  headers: secret(is.object()),
  agent: is.either(is.object("an http.Agent"), is.oneOf(false)),
  decode: required(is.function),
  onInvalid: is.function,
  from: is.string,
  maxEventBytes: POSITIVE_INT32,
  maxSilenceMs: POSITIVE_INT32,
};

/**
 * Reads server-sent events (WHATWG HTML, section 9.2) in one subtask. Checkpoints store the last
 * event ID, and the source resumes by sending it as `Last-Event-ID`. Each event is read exactly
 * once only if every event has an ID and the server replays all events after the requested one.
 *
 * Events without an ID are read at most once, and reconnecting after them fails with
 * `position-lost`; see `afterLoss`. A 410 response also fails with `position-lost`. A 204 response
 * ends the source.
 *
 * @throws {StreamError} `invalid-option`
 */
export function sseSource<T>(
  options: SseSourceOptions<T | PromiseLike<T>>,
  dependencies?: { readonly clock?: Clock },
): Source<T> {
  const clock = clockOf("sseSource", dependencies);
  const checked = validate.options("sseSource", options, RULES);
  const { url, from, decode, headers = {}, agent } = checked;
  const { maxEventBytes = 2 ** 20, maxSilenceMs = 120_000 } = checked;
  const name = describeUrl(url);
  if (!/^https?:\/\//i.test(url) || !URL.canParse(url)) {
    throw new StreamError("invalid-option", `url must be an http:// or https:// URL, not ${name}`);
  }
  const placeOf = ({ id }: SseEvent): string => `${name}, event ${id ?? "without an ID"}`;
  let hasRead = false;

  async function* batches(context: SourceContext, draining: AbortSignal): AsyncGenerator<Batch<T>> {
    if (context.subtask !== 0) return;
    const signal = AbortSignal.any([context.signal, draining]);
    let position = startPosition("sseSource", context, from);
    const reconnection = new Reconnection(checked, clock, signal);
    const invalid = new InvalidRecords(checked.onInvalid);
    const locate = (_: unknown, index: number): RecordLocation => ({
      source: context.id,
      split: "",
      position,
      index,
    });
    const connection: ConnectionOptions = {
      url,
      headers,
      agent,
      signal,
      maxEventBytes,
      maxSilenceMs,
      onRetry: (ms) => reconnection.setMinDelay(ms),
      onTooLarge: invalid.onInvalid,
    };
    checkNothingLost(name, position, hasRead, checked);
    yield { records: [], position };
    while (!signal.aborted) {
      let failure: unknown;
      try {
        const response = await connect(connection, position.after, clock);
        if (!response) return yield { records: [], position, isLast: true };
        reconnection.connected();
        for await (const received of eventsOf(response, connection, clock)) {
          reconnection.received();
          hasRead ||= received.events.length > 0;
          const records = await decodeAll(
            received.events,
            decode,
            placeOf,
            locate,
            invalid.onInvalid,
          );
          position = positionAfter(position, received);
          yield { records, position, dropped: await invalid.take() };
        }
      } catch (error) {
        if (signal.aborted) return;
        if (error instanceof StreamError) throw error;
        failure = error;
      }
      await reconnection.wait(name, failure);
      if (!signal.aborted) checkNothingLost(name, position, hasRead, checked);
    }
  }
  return {
    identity: name,
    isEndless: true,
    open: (context) => drainingReader((draining) => batches(context, draining), canResume),
  };
}

function positionAfter(
  before: ResumePosition<string>,
  { lastId, unmarked }: Received,
): ResumePosition<string> {
  if (lastId !== undefined) return { after: lastId, unmarked };
  return { after: before.after, unmarked: before.unmarked + unmarked };
}
