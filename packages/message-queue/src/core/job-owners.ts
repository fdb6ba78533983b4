import { type IdOwner, JOB_FLAGS } from "./job-ids.ts";
import { leaseId } from "./job-leases.ts";
import { hasStarted } from "./job-state.ts";
import { nextOffsetOf } from "./positions.ts";
import { addReplaced } from "./replaced-ranges.ts";
import {
  type Group,
  keyOf,
  type Partition,
  type PartitionKey,
  partitionOf,
  type QueueState,
  type Step,
} from "./state.ts";
import { hasJobsIn } from "./worker-groups.ts";

/** Separate ranges of replaced messages per partition. */
export const MAX_REPLACED_RANGES = 50_000;

interface Place {
  readonly key: PartitionKey;
  readonly partition: Partition;
  /** The groups of workers. */
  readonly groups: readonly Group[];
}

/** The progress, in all groups, of the jobs that own a topic's IDs. Valid for one command or query. */
export class JobOwners {
  readonly #state: QueueState;
  readonly #topicId: string;
  readonly #places: Place[] = [];

  constructor(state: QueueState, topicId: string) {
    this.#state = state;
    this.#topicId = topicId;
  }

  /**
   * Whether a group may still have to finish the job. Between its position and `ahead.offset`, a
   * group has read exactly the jobs without a long delay. An entry without flags may come from a
   * version that did not record long delays, so in that range it counts as unread.
   */
  mayBeUnfinished(owner: IdOwner): boolean {
    // A flag shows that the message may be meant for workers, which have yet to join.
    return this.#isUnfinished(owner, owner.flags !== 0, owner.flags !== 0);
  }

  /**
   * Whether the job is unfinished, so that its ID stays in use after its window. In doubt it is not,
   * because a topic that only has subscribers would otherwise reject the ID forever.
   */
  holdsId(owner: IdOwner): boolean {
    return this.#isUnfinished(owner, true, (owner.flags & ~JOB_FLAGS.restored) !== 0);
  }

  /**
   * Whether a group has finished the job, and only groups without workers have not. Such a group
   * may never return, as after a rename, so it must not keep the others from getting new jobs.
   */
  isLeftToIdleGroups(owner: IdOwner): boolean {
    const place = this.#placeOf(owner.location[0]);
    const waiting = place.groups.filter((group) => isUnfinishedIn(group, place, owner, true));
    const hasWorkers = ({ consumers }: Group): boolean =>
      consumers.values().some(({ topics }) => topics.includes(place.partition.topic));
    return waiting.length < place.groups.length && !waiting.some(hasWorkers);
  }

  #isUnfinished(owner: IdOwner, hasFlags: boolean, awaitsWorkers: boolean): boolean {
    const [index, offset] = owner.location;
    const place = this.#placeOf(index);
    if (offset < place.partition.start) return false;
    if (place.groups.length === 0) return awaitsWorkers;
    return place.groups.some((group) => isUnfinishedIn(group, place, owner, hasFlags));
  }

  /** Whether the job has yet to run, and no worker of any group can have received it. */
  isUnstarted(owner: IdOwner): boolean {
    const [index, offset] = owner.location;
    const { key, partition, groups } = this.#placeOf(index);
    if (groups.length === 0) return offset >= partition.start;
    const id = leaseId(key, offset);
    const isUnstartedIn = ({ positions, consumers }: Group): boolean => {
      // In old logs, a worker owns the partition, and does not report which jobs it runs.
      for (const { leases, held } of consumers.values())
        if (leases?.held.has(id) || held.has(key)) return false;
      const position = positions.get(key);
      const job = position?.jobs?.get(offset);
      if (job) return !hasStarted(job);
      if (position?.cancelled?.has(offset) || offset < (position?.firstOffset ?? 0)) return true;
      if (offset < nextOffsetOf(partition, position)) return false;
      return offset >= (position?.ahead?.offset ?? 0) || hasLongDelay(owner);
    };
    return this.mayBeUnfinished(owner) && groups.every(isUnstartedIn);
  }

  /** Removes an unstarted job from all groups. Returns false, without a change, at the limit. */
  withdraw(step: Step, owner: IdOwner): boolean {
    const [index, offset] = owner.location;
    const place = this.#placeOf(index);
    if (!freeRange(place)) return false;
    const { key, partition, groups } = place;
    addReplaced(partition, offset, hasLongDelay(owner));
    for (const { positions } of groups) {
      positions.get(key)?.jobs?.delete(offset);
      // The group's lag must not discount the message twice.
      positions.get(key)?.cancelled?.delete(offset);
    }
    step.onReplaced?.(key, offset);
    return true;
  }

  #placeOf(index: number): Place {
    const known = this.#places[index];
    if (known) return known;
    const state = this.#state;
    const key = keyOf(this.#topicId, index);
    const groups = [...state.groups.values()].filter((group) => hasJobsIn(state, group, key));
    return (this.#places[index] = { key, partition: partitionOf(state, key), groups });
  }
}

function isUnfinishedIn(group: Group, place: Place, owner: IdOwner, hasFlags: boolean): boolean {
  const [, offset] = owner.location;
  const position = group.positions.get(place.key);
  if (position?.jobs?.has(offset)) return true;
  if (hasFlags && !hasLongDelay(owner) && offset < (position?.ahead?.offset ?? 0)) return false;
  return offset >= nextOffsetOf(place.partition, position) && !position?.cancelled?.has(offset);
}

function hasLongDelay({ flags }: IdOwner): boolean {
  return (flags & JOB_FLAGS.longDelay) !== 0;
}

/** Returns whether another range fits. At the limit, evicts the oldest if all groups have read it. */
function freeRange({ key, partition, groups }: Place): boolean {
  const { replaced = [] } = partition;
  if (replaced.length < MAX_REPLACED_RANGES) return true;
  const [, end] = replaced[0]!;
  const hasRead = ({ positions }: Group): boolean =>
    end <= nextOffsetOf(partition, positions.get(key));
  if (groups.length === 0 || !groups.every(hasRead)) return false;
  replaced.shift();
  return true;
}
