/**
 * A backup part is a sequence of blocks like a snapshot (see `snapshot-format.ts`), with its own
 * header and trailer:
 *
 * - Header: the magic, the version, the first revision (0 for a full part), the last revision, and
 *   the store's compacted revision, swept revision and full flag at that point. In version 2, the
 *   store ID follows.
 * - Leases, base and changes, as in a snapshot. The leases are all those at the last revision.
 * - Trailer: the number of key versions and their hash. A part without it is truncated.
 */
export const BACKUP_MAGIC = "QRKB";
export const BACKUP_VERSION = 2;
/** The format of a part whose store ID is unknown. */
export const VERSION_WITHOUT_ID = 1;
