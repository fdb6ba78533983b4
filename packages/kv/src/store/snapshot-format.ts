/**
 * A snapshot is a sequence of blocks. Each block has the payload's length and CRC-32 (4 bytes each,
 * little endian), then the payload, whose first byte is the block kind:
 *
 * 1. One header: magic, version, revision, compacted revision, swept revision, the full flag and
 *    the settings. After a restore or a recovery, `VERSION_WITH_IDENTITY`, the store ID and the era
 *    precede the version.
 * 2. Any number of lease blocks: ID and TTL in seconds.
 * 3. Any number of base blocks: each key's last version before the swept revision.
 * 4. Any number of change blocks, in order and including tombstones.
 * 5. One trailer: the number of versions, and the state hash.
 *
 * Chunk boundaries may fall anywhere.
 */
export const MAGIC = "QRKV";
export const VERSION_WITH_IDENTITY = 5;
export const SNAPSHOT_VERSION = 4;
/** The same layout, for a store that does not yet reject writes to locked keys. */
export const VERSION_WITHOUT_LOCKS = 3;
/** The format of a store that has not recorded its settings. */
export const VERSION_WITHOUT_SETTINGS = 2;

export const BLOCK = { header: 1, leases: 2, base: 3, changes: 4, trailer: 5 } as const;

export const BLOCK_HEADER_BYTES = 8;

/** A block is closed once it has this many bytes. */
export const BLOCK_BYTES = 131_072;

/** Maximum payload size: a nearly full block plus the entry of the largest request. */
export const MAX_BLOCK_BYTES = 2_097_152;
