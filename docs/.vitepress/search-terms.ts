/**
 * Standard terms that readers search for, and that the title of their page does not contain. The
 * search shows them after the title. Each key is a page in `docs`, without its extension.
 */
export const SEARCH_TERMS: Readonly<Record<string, readonly string[]>> = {
  "graceful-shutdown": ["graceful shutdown", "SIGTERM"],
  "how-it-works/transactions": ["2PC"],
  "reference/cluster-tokens": ["authentication"],
  "reference/consistent-hashing": ["rendezvous hashing", "Maglev"],
  "reference/distributed-lock": ["mutex", "read-write lock"],
  "reference/distributed-lock-election": ["leader election"],
  "reference/load-balancer-sessions": ["sticky sessions", "affinity"],
  "reference/message-queue": ["pub/sub"],
  "reference/message-queue-jobs": ["job queue"],
  "reference/replication-history": ["point-in-time recovery"],
  "reference/stream-log-rotation": ["logrotate"],
  "reference/stream-postgres-changes": ["change data capture", "CDC"],
};
