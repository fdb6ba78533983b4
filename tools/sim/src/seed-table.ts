/** The seeds of one target in `pnpm sim all`. */
export interface TargetSeeds {
  /** Number of consecutive seeds. */
  readonly count: number;
  /** Seeds that have exposed a fault. They always run, in addition to the others. */
  readonly regressions?: readonly number[];
}

/** The first fixed seed. The packages' own tests cover the low seeds. */
export const FIXED_FIRST_SEED = 1_000_000;
/** `--fresh` multiplies each count by this factor. */
export const FRESH_FACTOR = 2;
/** A target fails if this multiple of its count does not reach every situation that it declares. */
export const COVERAGE_FACTOR = 10;
/** The seeds of a target that has no row in the table. */
export const DEFAULT_SEEDS: TargetSeeds = { count: 20 };

/** Targets start in this order. The slowest come first, so that the cores finish together. */
export const SEED_TABLE: Readonly<Record<string, TargetSeeds>> = {
  raft: { count: 40, regressions: [22, 119, 172, 92886498, 1798575102] },
  paxos: { count: 15, regressions: [36, 30879] },
  "paxos-changes": { count: 15 },
  "raft-host": { count: 15 },
  mapreduce: { count: 100, regressions: [1003, 9946900, 16969045, 137743925] },
  transactions: { count: 200 },
  "raft-core": { count: 750 },
  kv: { count: 20, regressions: [15] },
  "raft-replicate": { count: 3, regressions: [9, 12] }, // Seed 9 restores a backup, and 12 diverges.
  "raft-changes": { count: 15 },
  "file-system": { count: 15, regressions: [1798553939] },
  "message-queue": { count: 10 },
  wal: { count: 3000, regressions: [541, 1795285445] },
  sharding: { count: 30, regressions: [593] },
  "raft-members": { count: 500 },
  register: { count: 25, regressions: [242, 274, 550] },
  "paxos-identity": { count: 15 },
  "queue-jobs": { count: 20, regressions: [14901400, 14901403] },
  "raft-lifecycle": { count: 6, regressions: [14, 27] }, // These two create a second cluster.
  "paxos-lifecycle": { count: 6, regressions: [14, 27, 5400586, 5400762] },
  "cluster-raft": { count: 8, regressions: [19, 212] },
  "cluster-paxos": { count: 4 },
  "raft-disk-loss": { count: 8 },
  "paxos-disk-loss": { count: 5 },
  "paxos-replicate": { count: 3 },
  "raft-clients": { count: 2 },
  "paxos-clients": { count: 2, regressions: [8200309] },
  stream: { count: 50, regressions: [1612, 2842, 9000586] },
  lock: { count: 20 },
  "lock-kv": { count: 8 },
  "raft-spec": { count: 1 },
  "raft-identity": { count: 15 },
  leaderless: { count: 30 },
  sagas: { count: 10 },
  encryption: { count: 50, regressions: [1798705605] },
  "log-members": { count: 75, regressions: [168, 575, 989, 3989] },
  "log-core": { count: 75 },
  "log-late": { count: 3000, regressions: [271845] },
  "raft-late": { count: 3000 },
  synod: { count: 2000 },
  "leaderless-core": { count: 350 },
  "lock-once": { count: 40 },
  "lock-failover": { count: 10 },
  "register-identity": { count: 5 },
  "register-core": { count: 75 },
  "queue-core": { count: 50 },
  "keeper-raft": { count: 10 },
  "keeper-paxos": { count: 10 },
  zab: { count: 6 },
  "zab-lifecycle": { count: 3, regressions: [9400423] },
  "zab-disk-loss": { count: 3 },
  "zab-identity": { count: 4 },
  "keeper-zab": { count: 4 },
  "zab-core": { count: 100 },
  "zab-members": { count: 100 },
  "zab-late": { count: 1000 },
  "stream-tasks": { count: 50, regressions: [760132, 1798705528] },
};
