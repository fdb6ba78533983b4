import type { Mark } from "./cell.ts";
import type { RegisterOutcome } from "./outcome.ts";

/** The current content of a key. */
export interface Current {
  /** Undefined if the key has no value. */
  readonly value: Uint8Array | undefined;
  /** The mark of the last write, or undefined if none is recorded. */
  readonly mark: Mark | undefined;
}

/** The effect of an operation on a key's current content. */
export type Decision<R> =
  | {
      readonly kind: "change";
      readonly value: Uint8Array | undefined;
      /** Computes the result from the new value's mark. */
      readonly result: (mark: Mark) => R;
    }
  | { readonly kind: "keep"; readonly result: R }
  /** Fails the operation without effect. */
  | { readonly kind: "refuse"; readonly outcome: RegisterOutcome<R> };

/** One operation on one key. */
export interface Operation<R = unknown> {
  readonly key: string;
  /**
   * - `read`: changes nothing.
   * - `write`: may change the value. It runs in a ballot even if it does not.
   * - `copy`: same as a `write` that changes nothing, but it also commits, without a result, once a
   *   quorum has accepted other proposals of this epoch.
   * - `collect`: removes the key from all acceptors if it has no value.
   */
  readonly kind: "read" | "write" | "copy" | "collect";
  /** Must be pure. Called once for each ballot in which the operation is proposed. */
  decide(current: Current): Decision<R>;
  /** The time at which the operation times out, in ms on the core's clock. */
  deadlineMs: number;
}
