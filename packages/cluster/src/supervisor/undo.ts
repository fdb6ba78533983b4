import { CleanupStack } from "@quorate/runtime";

/**
 * @deprecated Use `CleanupStack` from `@quorate/runtime`.
 * @internal
 */
export class Undo extends CleanupStack {
  /** Same as `run`. */
  all(): Promise<void> {
    return this.run();
  }
}
