/**
 * Release 0.2.0 and earlier logged calls instead of writes, and checkpoints with the hashes of what
 * the calls wrote. Such a log is replayed with the present actions. A replica that reproduces the
 * hashes then installs its state on all replicas, because those could differ unnoticed.
 */
import { describeValue } from "@quorate/runtime/options/internal";
import { type RoundScope, runBatch } from "../actions/run-batch.ts";
import type { Batch, Checkpoint, RanBatch } from "../entries/entry.ts";
import { DISCARD, TIMER_COMMANDS } from "../timers/timer-control.ts";
import { HashedTransaction, withTimers } from "./hashed-transaction.ts";

interface LoggedCall {
  readonly action: string;
  readonly index: number;
}

/** How far the replay agrees with the log. Snapshots store it until the state is converted. */
export interface Verification {
  /** The calls that no checkpoint has covered yet. `isForeign`: made by another `version`. */
  readonly calls: (LoggedCall & { readonly digest: number; readonly isForeign: boolean })[];
  /** The first call that this code did not reproduce. */
  divergence: (LoggedCall & { readonly kind: "different-result" | "unknown-action" }) | undefined;
}

/** Runs a logged batch as it ran originally: without results, and without a limit on its writes. */
export function replayBatch(
  scope: RoundScope,
  verification: Verification,
  batch: Batch,
  index: number,
): Omit<RanBatch, "calls"> {
  const { actions, version } = scope.program;
  let transaction!: HashedTransaction;
  const [ran] = runBatch(scope, batch, {
    isUnlimited: true,
    begin: () => (transaction = new HashedTransaction(scope.pending)),
    onResult([action, args], { hasRun, timers = [] }) {
      const discarded = action === DISCARD ? args[0] : undefined;
      const digest = withTimers(hasRun ? transaction.digest : 0, timers, discarded);
      verification.calls.push({ action, index, digest, isForeign: batch.version !== version });
      if (!actions.has(action) && !TIMER_COMMANDS.has(action))
        verification.divergence ??= { kind: "unknown-action", action, index };
    },
  });
  return ran;
}

export function verifyCalls(verification: Verification, { digests }: Checkpoint): void {
  const calls = verification.calls.splice(0, digests.length);
  const wrong = calls.find((call, at) => call.digest !== digests[at]);
  if (wrong) verification.divergence ??= { kind: "different-result", ...wrong };
}

/** Says why the replayed state may not be the one that the cluster had. */
export function describeDoubt({ calls, divergence }: Verification): string | undefined {
  const call = divergence ?? calls.find(({ isForeign }) => isForeign);
  if (!call) return undefined;
  return (
    `an earlier release of Quorate logged a call of the action ${describeValue(call.action)} at ` +
    `index ${call.index}, and this code ${divergence ? "does" : "may"} not reproduce its effect`
  );
}
