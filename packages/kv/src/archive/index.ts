/**
 * Full, incremental and continuous backups of a store, in a directory or an S3 bucket.
 *
 * @example
 * ```ts
 * import { Archive, directoryObjects } from "@quorate/kv/archive";
 * import { startLocalKv } from "@quorate/kv/local";
 * import { mkdtempSync } from "node:fs";
 *
 * await using store = await startLocalKv();
 * const kv = await store.client();
 * await kv.put("order/1", "soup");
 * const archive = new Archive({ objects: directoryObjects(mkdtempSync("backups-")) });
 * await archive.create(kv);
 *
 * await using other = await startLocalKv();
 * await archive.restore(await other.client(), {});
 * console.log(other.machine.size); // 1
 * ```
 *
 * @packageDocumentation
 */
export type { ObjectStore, StoredObject } from "@quorate/runtime";
export {
  Archive,
  type ArchiveDependencies,
  type ArchiveOptions,
  type BackupTarget,
  type FollowOptions,
  storesIn,
} from "./archive.ts";
export type {
  AddedBackup,
  ArchiveWriter,
  BackupKind,
  BackupSource,
  CreatedBackup,
  CreateOptions,
  WriterOptions,
} from "./archive-writer.ts";
export type { ArchivedPart, Position } from "./archived-part.ts";
export type { PartFault } from "./check-part.ts";
export { directoryObjects } from "./directory-objects.ts";
export type { LocatedBackup, PointInTime } from "./locate-backup.ts";
export { type LocationOptions, objectsAt } from "./objects-at.ts";
export type { RestoreReport } from "./read-chain.ts";
export type { Retention } from "./retention.ts";
export {
  type S3Credentials,
  type S3Dependencies,
  s3Objects,
  type S3Options,
} from "./s3-objects.ts";

export type { PositionFault, VerifyOptions } from "./verify-parts.ts";
