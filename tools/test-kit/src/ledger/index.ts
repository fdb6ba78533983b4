export { BackgroundLedger, type StateVolume } from "./background-ledger.ts";
export { diskLossTarget } from "./disk-loss-run.ts";
export { identityTarget } from "./identity-run.ts";
export { jointChangesTarget, type NodeHooks } from "./joint-changes-run.ts";
export { TRANSFER_COVERAGE, transferAtRandom } from "./leadership-transfers.ts";
export type { WatchedLedger } from "./ledger-oracle.ts";
export {
  type CreateLedgerLog,
  LEDGER_COVERAGE,
  type LedgerNode,
  LedgerRun,
  type LedgerSettings,
  MAX_LOG_BYTES,
} from "./ledger-run.ts";
export { loseParts, subsetsOf } from "./lost-files.ts";
export { withBoundedLog } from "./rough-disk.ts";
