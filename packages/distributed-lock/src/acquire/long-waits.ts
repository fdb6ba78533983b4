import { emitWarning } from "@quorate/runtime/internal";
import type { Timer } from "@quorate/runtime";
import type { LockEnv } from "../lock-env.ts";
import { requestStore } from "../request.ts";
import type { Contender } from "../store/coordination-store.ts";
import type { Wait } from "./wait.ts";

/** A wait without `waitMs` is reported after this long. */
const LONG_WAIT_MS = 30_000;
/** A lock is reported once in this interval, however many callers wait for it. */
const REPORT_INTERVAL_MS = 60_000;
const MAX_REPORTS_PER_INTERVAL = 10;
const MAX_QUOTED_METADATA_LENGTH = 200;

/** Returns the advice for a wait that has become long, or `undefined` if that wait is expected. */
export type LongWaitAdvice = () => string | undefined;

export const DEADLOCK_ADVICE: LongWaitAdvice = () =>
  "Nested locks can deadlock: acquire them in one call with locks.mutexes(names).";

/** Warns about waits that last unusually long. Holders renew forever, so a deadlock never ends. */
export class LongWaits {
  readonly #env: LockEnv;
  readonly #isOwnSession: (id: string) => boolean;
  readonly #reported = new Set<string>();
  #intervalStartMs = -Infinity;

  constructor(env: LockEnv, isOwnSession: (id: string) => boolean) {
    this.#env = env;
    this.#isOwnSession = isOwnSession;
  }

  /** Cancel the returned timer when the wait is finished. */
  watch(wait: Wait, advise: LongWaitAdvice): Timer {
    return this.#env.clock.setTimer(LONG_WAIT_MS, () => {
      const advice = advise();
      // A store that fails is reported to `onRetry` instead.
      if (advice && this.#mayReport(wait.name)) this.#report(wait, advice).catch(() => {});
    });
  }

  #mayReport(name: string): boolean {
    const nowMs = this.#env.clock.now();
    if (nowMs - this.#intervalStartMs >= REPORT_INTERVAL_MS) {
      this.#intervalStartMs = nowMs;
      this.#reported.clear();
    }
    if (this.#reported.has(name) || this.#reported.size >= MAX_REPORTS_PER_INTERVAL) return false;
    this.#reported.add(name);
    return true;
  }

  async #report(wait: Wait, advice: string): Promise<void> {
    const { name } = wait;
    const { store } = this.#env;
    const [holder] = await requestStore(this.#env, wait, (call) => store.contenders(name, 1, call));
    if (!holder) return;
    emitWarning(
      "QUORATE_LOCK_LONG_WAIT",
      `a caller has waited ${LONG_WAIT_MS} ms, and is waiting for lock "${name}", which is held by ` +
        `${this.#describe(holder)}. ${advice} ` +
        "If the wait is expected, pass waitMs, which may be Infinity.",
      { lock: name, holder: holder.sessionId },
    );
  }

  #describe({ sessionId, token, metadata }: Contender): string {
    const owner = this.#isOwnSession(sessionId) ? " of this process" : "";
    const quoted = JSON.stringify(metadata.slice(0, MAX_QUOTED_METADATA_LENGTH));
    return `session ${sessionId}${owner} (token ${token}${metadata && `, metadata ${quoted}`})`;
  }
}
