/** Shared with sibling packages only. Any release can change it. */
export { leaderlessBackup } from "./leaderless-backup.ts";
