import { emitWarning } from "@quorate/runtime/internal";
import { pause } from "@quorate/runtime";
import { is, messageOf, type OptionRules } from "@quorate/runtime/options/internal";
import type { AcquireOptions } from "../acquire/acquire-options.ts";
import type { HeldLock } from "../acquire/held-lock.ts";
import { Handle } from "../acquire/hold.ts";
import type { Cancellation } from "../cancellation.ts";
import { LockError } from "../lock-error.ts";
import { SESSION_RULES, SIGNAL_RULES, validate } from "../options.ts";
import { type Election, QueueElection } from "./election.ts";

/** Options for `whileLeading`. */
export interface LeadingOptions extends Pick<AcquireOptions, "ttlMs" | "lockDelayMs" | "metadata"> {
  /** Ends the campaign as `locks.stop()` does, but without a limit for the body. */
  readonly signal?: AbortSignal;
}

type Body = (leadership: HeldLock) => unknown;

const RULES: OptionRules<LeadingOptions> = {
  ...SESSION_RULES,
  ...SIGNAL_RULES,
  metadata: is.string,
};
/** Pause between two terms, so that a body that resigns immediately does not spin. */
const NEXT_CAMPAIGN_MS = 100;

/**
 * Campaigns until `locks.stop()`, and calls `body` each time this candidate becomes the leader.
 *
 * The `signal` that `body` receives aborts when the leadership is lost or released, and also as soon
 * as the locks stop. After a stop, the leadership stays valid until `body` has returned, for up to
 * `drainTimeoutMs`. A body that returns before its signal aborts remains the leader. To step down
 * and campaign again, call the handle's `release`.
 *
 * @returns Resolves when the campaign has ended and `body` has returned.
 * @throws Whatever `body` throws before its signal aborts. The candidate has then resigned. A later
 * error is the warning `QUORATE_LOCK_LEADER_FAILED`, unless it only reports the abort.
 * @throws {LockError} `refused`, `overloaded`, `invalid-option`.
 */
export async function whileLeading(
  election: Election,
  body: Body,
  options?: LeadingOptions,
): Promise<void> {
  const acquirer = QueueElection.acquirerOf(election);
  validate.argument("body", body, is.function);
  const given = validate.options("whileLeading", options, RULES);
  using campaign = acquirer.startWait(election.name, Infinity, given.signal);
  while (!campaign.aborted) {
    const failure = await election
      .run((held) => lead(held, body, campaign), given)
      .catch((error: unknown) => {
        if (!campaign.aborted && (error as LockError).code !== "lock-lost") throw error;
      });
    if (failure) throw failure.error;
    await pause(acquirer.env.clock, NEXT_CAMPAIGN_MS, [campaign]);
  }
}

/** Runs one term. Returns the error of a body that failed while it was the leader. */
async function lead(
  held: HeldLock,
  body: Body,
  campaign: Cancellation,
): Promise<{ readonly error: unknown } | undefined> {
  if (campaign.aborted) return undefined;
  const { name, signal } = held;
  const hold = Handle.holdOf(held);
  const resign = (): void =>
    hold.interrupt(new LockError("stopped", `the campaign for "${name}" has ended`));
  const ended = new Promise((resolve) => {
    if (signal.aborted) resolve(undefined);
    else signal.addEventListener("abort", resolve);
  });
  campaign.addEventListener("abort", resign);
  try {
    await body(held);
    await ended;
  } catch (error) {
    if (held.isValid && !signal.aborted) {
      await held.release().catch(() => {}); // Aborts the signal, unlike a return.
      return { error };
    }
    if (!reportsAbort(error, signal)) {
      const message = `the leader of "${name}" failed after its term had ended: ${messageOf(error)}`;
      emitWarning("QUORATE_LOCK_LEADER_FAILED", message, { lock: name, err: error });
    }
  } finally {
    campaign.removeEventListener("abort", resign);
  }
  return undefined;
}

function reportsAbort(error: unknown, signal: AbortSignal): boolean {
  if (error instanceof LockError && ["stopped", "lock-lost"].includes(error.code)) return true;
  return (
    error instanceof Error &&
    (error.name === "AbortError" || error.cause === signal.reason) &&
    signal.aborted
  );
}
