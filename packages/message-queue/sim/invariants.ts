import assert from "node:assert/strict";
import { leaseId } from "../src/core/job-leases.ts";
import { isUnread } from "../src/core/job-reading.ts";
import { grantOf } from "../src/core/job-state.ts";
import { DEAD_LETTER_GROUP } from "../src/core/dead-letters.ts";
import { isReplaced } from "../src/core/replaced-ranges.ts";
import { type Group, keysOf, type QueueState, stableOf } from "../src/core/state.ts";
import type { QueueMachine } from "../src/storage/queue-machine.ts";

/** Makes a node check its state after each command. */
export function checkAfterEachCommand(machine: QueueMachine, fail: (error: unknown) => void): void {
  const apply = machine.apply.bind(machine);
  machine.apply = (entries) =>
    entries.flatMap((entry) => {
      const results = apply([entry]);
      try {
        checkInvariants(machine.state);
      } catch (error) {
        fail(error);
      }
      return results;
    });
}

/** Throws unless the state is one that the commands may produce. */
export function checkInvariants(state: QueueState): void {
  const keys = [...state.topics.values()].flatMap(keysOf);
  const hasAll = keys.every((key) => state.partitions.has(key));
  assert(hasAll && keys.length === state.partitions.size, "topics and partitions disagree");
  for (const partition of state.partitions.values()) {
    const stable = stableOf(partition);
    assert(
      partition.start <= stable && stable <= partition.end,
      "a partition's offsets are out of order",
    );
  }
  for (const [name, group] of state.groups) {
    assert(group.classic.size === 0 || group.consumers.size === 0, "a group mixes two protocols");
    if (name !== DEAD_LETTER_GROUP) checkPositions(state, group);
    checkMembers(group);
  }
}

function checkPositions({ partitions }: QueueState, { positions }: Group): void {
  for (const [key, position] of positions) {
    const { end } = partitions.get(key) ?? assert.fail("a position outlives its partition");
    const { offset, ahead, cancelled, jobs = [] } = position;
    if (ahead) {
      assert(offset < ahead.offset && ahead.offset <= end, "a group has read ahead to nowhere");
      assert(ahead.deferred > 0, "a group has read ahead without deferring a job");
    }
    for (const [at, job] of jobs) {
      assert(at < end && !isUnread(position, at, job), "a job's message will be read again");
      assert(!cancelled?.has(at), "a cancelled job is unfinished");
      assert(!isReplaced(partitions.get(key), at), "a replaced job is unfinished");
    }
  }
}

function checkMembers({ consumers, positions }: Group): void {
  const owned = new Set<string>();
  const own = (what: string): void => {
    assert(!owned.has(what), "a partition or job has two holders");
    owned.add(what);
  };
  for (const { held, leases } of consumers.values()) {
    for (const key of held.keys()) own(key);
    if (!leases) continue;
    for (const [id, lease] of leases.held) {
      const [key, offset] = lease;
      own(id);
      assert(
        id === leaseId(key, offset) && grantOf(lease) <= leases.grants,
        "a lease is malformed",
      );
      const isEnded = positions.has(key) && !positions.get(key)?.jobs?.has(offset);
      assert(!isEnded || leases.isOrdered, "a lease names no job");
    }
  }
}
