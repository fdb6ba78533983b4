/** Warnings about a replica that does not fit this node's code. */
import { emitWarning } from "@quorate/runtime";
import type { Program } from "./definition.ts";
import { describeDivergence } from "./divergence.ts";
import { missingKeys } from "./migration.ts";
import type { Peers } from "./peers.ts";
import type { Replica } from "./replica.ts";
import { describeMemberWithoutTimers, describeOrphan, type Timers } from "./timers.ts";

/** Reports calls of this node's own version that it has replayed with another effect. */
export function warnAboutReplay(address: string, program: Program, replica: Replica): void {
  const { divergence, version } = replica;
  if (divergence?.kind !== "different-result") return;
  if (divergence.isForeign || version !== program.version) return;
  const cause = describeDivergence(divergence, program);
  emitWarning("QUORATE_OUT_OF_SYNC", `${address} is out of sync: ${cause}`);
}

/** Adding a property to the `state` option does not add it to a state that already exists. */
export function warnAboutMissingKeys(program: Program, state: object): void {
  const missing = missingKeys(program, state);
  if (!missing) return;
  emitWarning(
    "QUORATE_STATE_SHAPE",
    `the stored state is missing ${missing} of the state option, ` +
      "which applies only to a new cluster; to add properties, increase version and pass migrate",
  );
}

export function warnAboutInitialState(): void {
  emitWarning(
    "QUORATE_STATE_DIFFERS",
    "this node's state option is ignored, because the cluster was created with a different one; " +
      "pass the same state to every node, and load data with restore() or an action",
  );
}

export function explainTimers({ orphan, size, failed }: Timers, peers: Peers): string[] {
  const earlier = size > 0 && peers.memberWithoutTimers;
  return [
    ...(orphan ? [describeOrphan(orphan)] : []),
    ...(earlier ? [describeMemberWithoutTimers(earlier)] : []),
    ...failed.explain(),
  ];
}
