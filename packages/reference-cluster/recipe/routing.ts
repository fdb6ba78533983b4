// Consistent hashing: every process finds a hotel's shard without asking another process.
import { createRing } from "quorate/consistent-hashing";
import type { KvClient } from "quorate/kv";

/** Fixed once there is data, because the ring moves no bookings. Other stores go in stores.ts. */
export const SHARDS = ["a", "b"] as const;

export type Shard = (typeof SHARDS)[number];
export type Stores = Record<Shard, KvClient>;

const ring = createRing({ nodes: SHARDS });

/** All rooms of a hotel are on one shard, so one transaction could book several of them. */
export const shardOf = (hotel: string) => ring.locate(hotel) as Shard;
