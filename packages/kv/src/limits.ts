/**
 * Maximum number of operations on any path through a transaction and its nested transactions. Same
 * as etcd's default.
 */
export const MAX_OPERATIONS = 128;

/** Maximum size of an encoded command: 1.5 MiB, as in etcd by default. */
export const MAX_REQUEST_BYTES = 1_572_864;

/** Maximum TTL of a lease: 285 years, as in etcd. */
export const MAX_LEASE_TTL_SECONDS = 9_000_000_000;

/** Maximum size of an encoded result. A command with a larger result is rejected. */
export const MAX_RESULT_BYTES = 8_388_608;

/**
 * Extra bytes that a `load` command may use beyond `MAX_REQUEST_BYTES`, so that the largest put
 * fits together with its revisions.
 */
export const MAX_ENTRY_BYTES = 64;
