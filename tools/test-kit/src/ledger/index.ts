export { BackgroundLedger, type StateVolume } from "./background-ledger.ts";
export { diskLossTarget } from "./disk-loss-run.ts";
export { identityTarget } from "./identity-run.ts";
export type { WatchedLedger } from "./ledger-oracle.ts";
export {
  LEDGER_COVERAGE,
  type LedgerNode,
  LedgerRun,
  type LedgerSettings,
  MAX_LOG_BYTES,
} from "./ledger-run.ts";
export { loseParts, subsetsOf } from "./lost-files.ts";
export { withBoundedLog } from "./rough-disk.ts";
