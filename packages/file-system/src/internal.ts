/** Shared with sibling packages only. Any release can change it. */
export { FILES_KEY_PREFIX, filesBackup } from "./backup/files-backup.ts";
