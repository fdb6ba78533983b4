/**
 * Parts for sibling packages. They can change in any release.
 *
 * @packageDocumentation
 */
export { Delivery } from "./core/delivery.ts";
export { EntryList } from "./core/entry-list.ts";
export { FollowerSet, type Tracked } from "./core/follower-set.ts";
export { MAX_REPEATED_BYTES } from "./core/progress.ts";
export { Silence } from "./core/silence.ts";
export { Transfer } from "./core/transfer.ts";
export { algorithmMismatch, diagnoseLog } from "./driver/log-algorithm.ts";
export { explainLosses } from "./driver/lost-entries.ts";
export { followerStatuses } from "./driver/member-status.ts";
export { transferLeadership } from "./driver/leadership-transfer.ts";
export { ReadIndexService } from "./driver/read/read-index-service.ts";
export { ReadLease } from "./driver/read/read-lease.ts";
