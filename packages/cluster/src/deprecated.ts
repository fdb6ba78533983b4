// Renamed functions and classes have their aliases in their entry points. Here, they would make
// the supervisor load the HTTP server and consensus.
import { CleanupStack } from "@quorate/runtime/internal";
import type { HealthSummary } from "./gateway/administration/health-summary.ts";
import type { ApiResponse } from "./gateway/http/answers.ts";
import type { ClusterDirectory } from "./nodes/cluster-directory.ts";
import type { MachineOptions } from "./nodes/machines/own-process.ts";
import type { PendingChange } from "./nodes/member-changes.ts";
import type { LastReport } from "./supervisor/supervised-process.ts";

/** @deprecated Use `ApiResponse`. */
export type ApiAnswer = ApiResponse;

/** @deprecated Use `PendingChange`. */
export type BegunChange = PendingChange;

/** @deprecated Use `ClusterDirectory`. */
export type ClusterFolder<S extends object = object> = ClusterDirectory<S>;

/** @deprecated Use `HealthSummary`. */
export type HealthInWords = HealthSummary;

/** @deprecated Use `LastReport`. */
export type Heard = LastReport;

/** @deprecated Use `MachineOptions`. */
export type OwnOptions = MachineOptions;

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
