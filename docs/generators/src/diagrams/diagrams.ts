import { join } from "node:path";
import { ROOT } from "@quorate/packaging/workspace";
import { lockPausedHolder, lockQueue } from "./runs/distributed-lock.ts";
import { ringLookup, ringRemoval, ringVirtualNodes } from "./runs/hash-ring.ts";
import { leaderlessPartition } from "./runs/leaderless-store.ts";
import { slowServer } from "./runs/load-balancer.ts";
import { wordCount } from "./runs/mapreduce.ts";
import { paxosAdoption, paxosPhases } from "./runs/paxos.ts";
import { raftElection, raftPartition } from "./runs/raft.ts";
import { sagaCompensation } from "./runs/saga.ts";
import { streamCheckpoint } from "./runs/stream-checkpoint.ts";
import { streamWatermark } from "./runs/stream-watermark.ts";
import { transportRequests, transportTimeout } from "./runs/transport.ts";
import { twoPhaseCommit } from "./runs/two-phase-commit.ts";
import { zabPhases } from "./runs/zab.ts";

export const DIAGRAM_DIRECTORY: string = join(ROOT, "docs/images/how-it-works");

/**
 * The pictures of `docs/how-it-works`, by file name. Each function runs the packages' own code,
 * asserts the outcome that its page describes, and returns an SVG file.
 */
export const DIAGRAMS: Readonly<Record<string, () => string | Promise<string>>> = {
  "leaderless-partition.svg": leaderlessPartition,
  "load-balancer-slow-server.svg": slowServer,
  "lock-paused-holder.svg": lockPausedHolder,
  "lock-queue.svg": lockQueue,
  "mapreduce-word-count.svg": wordCount,
  "paxos-adoption.svg": paxosAdoption,
  "paxos-phases.svg": paxosPhases,
  "raft-election.svg": raftElection,
  "raft-partition.svg": raftPartition,
  "ring-lookup.svg": ringLookup,
  "ring-removal.svg": ringRemoval,
  "ring-virtual-nodes.svg": ringVirtualNodes,
  "saga-compensation.svg": sagaCompensation,
  "stream-checkpoint.svg": streamCheckpoint,
  "stream-watermark.svg": streamWatermark,
  "transport-requests.svg": transportRequests,
  "transport-timeout.svg": transportTimeout,
  "two-phase-commit.svg": twoPhaseCommit,
  "zab-phases.svg": zabPhases,
};
