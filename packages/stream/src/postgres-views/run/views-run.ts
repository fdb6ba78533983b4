import { emitWarning } from "@quorate/runtime/internal";
import { pause } from "@quorate/runtime";
import { exponentialDelay } from "../../run/restart-strategy.ts";
import { StreamError } from "../../base/stream-error.ts";
import { reasonOf } from "../../connectors/shared/failures.ts";
import { INSUFFICIENT_PRIVILEGE, sqlStateOf } from "../../connectors/postgres/changes/session.ts";
import { StatusRow } from "../database/status-row.ts";
import { ViewsAttempt } from "./views-attempt.ts";
import type { ViewsSettings } from "../definition/views-options.ts";
import { type ViewsMetrics, ViewsProgress } from "./views-progress.ts";

/** SQLSTATE classes of a wrong value, constraint, login, database, schema, privilege or trigger. */
const SETUP_STATE = /^(0A|2[238]|3[DF]|42|P0)...$|^55000$/;

/**
 * The backoff after an attempt gave way, which means that it ended itself because its locks blocked
 * another process. That is not a failure, so it does not count against `restart`.
 */
const AFTER_GIVING_WAY = /* @__PURE__ */ exponentialDelay({ maxMs: 5_000 });

/** Running views. After a failure or a change of the schema, they are built again. */
export class ViewsRun implements AsyncDisposable {
  /**
   * Resolves after `stop`. Before the first commit, a wrong setup rejects it; later, the run warns
   * and tries again.
   *
   * @throws {StreamError} `fenced` if a newer run has taken over, `record-failed` or `state-failed` if
   * a rebuild meets an error in a view or exceeds `maxStateBytes`, or `restarts-exhausted`. At the start also
   * `invalid-option`, `invalid-record`, `sink-failed` or `unavailable`.
   */
  readonly done: Promise<void>;
  readonly #settings: ViewsSettings;
  readonly #progress: ViewsProgress;
  readonly #stopped = new AbortController();
  #attempt: ViewsAttempt | undefined;

  /** @internal */
  constructor(settings: ViewsSettings) {
    this.#settings = settings;
    this.#progress = new ViewsProgress(settings.clock);
    this.done = this.#run().then(
      () => this.#progress.close(this.#stopped.signal.reason),
      (error: unknown) => {
        // A caller of `caughtUp` receives the error, so it is not unhandled.
        if (this.#progress.isAwaited) this.done.catch(() => {});
        this.#progress.close(error);
        throw error;
      },
    );
  }

  /**
   * Resolves once the outputs include every transaction that was durably committed before the call.
   * It waits through outages and rebuilds.
   *
   * @throws {StreamError} The error of `done`, or `closed` after `stop`.
   */
  caughtUp(): Promise<void> {
    return this.#progress.request();
  }

  metrics(): ViewsMetrics {
    return this.#progress.metrics();
  }

  /** Closes the connections, which removes the slot. The outputs stay at their last commit. */
  stop(): Promise<void> {
    this.#stopped.abort(new StreamError("closed", "the views were stopped"));
    this.#attempt?.end(this.#stopped.signal.reason);
    return this.done;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop().catch(() => {});
  }

  async #run(): Promise<void> {
    const { name, clock, restart, maxGiveWayMs } = this.#settings;
    const { signal } = this.#stopped;
    const progress = this.#progress;
    const status = new StatusRow(this.#settings);
    // A rebuild that starts after this time keeps its locks, so that it can finish. The deadline is
    // set when an attempt gives way, and cleared when one has gone live.
    let givesWayUntilMs = maxGiveWayMs > 0 ? Infinity : -Infinity;
    for (let failures = 0, timesGivenWay = 0; !signal.aborted;) {
      const startedAtMs = clock.now();
      this.#attempt = new ViewsAttempt(
        this.#settings,
        status,
        progress,
        startedAtMs < givesWayUntilMs,
      );
      const error = withRemedy(await this.#attempt.run());
      const { gaveWayTo } = this.#attempt;
      // An attempt is live from its first commit, so Infinity means that it never committed. Being
      // live for as long as the rebuild took resets the backoff.
      const { liveSinceMs = Infinity } = progress;
      if (clock.now() - liveSinceMs >= liveSinceMs - startedAtMs) failures = timesGivenWay = 0;
      this.#attempt = progress.liveSinceMs = progress.size = undefined;
      if (signal.aborted) return;
      if (liveSinceMs < Infinity && maxGiveWayMs > 0) givesWayUntilMs = Infinity;
      if (gaveWayTo) givesWayUntilMs = Math.min(givesWayUntilMs, clock.now() + maxGiveWayMs);
      // In a live attempt, a rebuild may cure these errors: it needs less memory than a bulk
      // update, and does not see a bad row that has since been corrected. In a rebuild, they are
      // permanent.
      const isViewError = error.code === "record-failed" || error.code === "state-failed";
      if (isViewError ? liveSinceMs === Infinity : isPermanent(error, progress.commits > 0))
        throw error;
      const delayMs =
        gaveWayTo === undefined
          ? restart.delayMs(++failures)
          : AFTER_GIVING_WAY.delayMs(++timesGivenWay);
      if (delayMs === undefined) {
        const message = `the views have stopped: ${error.message}`;
        throw isViewError
          ? error
          : new StreamError("restarts-exhausted", message, { cause: error });
      }
      progress.rebuilds++;
      let reason = gaveWayTo ? `they gave way to the server process ${gaveWayTo}` : error.message;
      if (gaveWayTo && clock.now() + delayMs >= givesWayUntilMs)
        reason += `. After maxGiveWayMs (${maxGiveWayMs}), this rebuild will block such statements`;
      const message = `the views "${name}" are not updated until they are rebuilt: ${reason}`;
      emitWarning("QUORATE_VIEWS_REBUILD", message, { views: name, delayMs });
      await pause(clock, delayMs, [signal]);
    }
  }
}

function isPermanent({ code, cause }: StreamError, hasCommitted: boolean): boolean {
  if (code === "fenced") return true;
  return (
    !hasCommitted && (code.startsWith("invalid-") || SETUP_STATE.test(String(sqlStateOf(cause))))
  );
}

function withRemedy(error: unknown): StreamError {
  const { code, cause } =
    error instanceof StreamError ? error : { code: "unavailable" as const, cause: error };
  // Until a stack is formatted, it keeps the failed attempt's state in memory.
  if (cause instanceof Error) void cause.stack;
  let message = error instanceof StreamError ? error.message : reasonOf(error);
  const state = String(sqlStateOf(cause));
  if (state === INSUFFICIENT_PRIVILEGE) message += ". Grant the privilege to the pool's user";
  if (code === "sink-failed" && /^2[23]/.test(state)) message += ". Change the table or its view";
  return new StreamError(code, message, cause ? { cause } : {});
}
