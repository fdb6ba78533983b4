import type { MemberDependencies } from "@quorate/replication/member";
import type {
  Actions,
  TestCluster,
  Replicated,
  ReplicateOptions,
  TestClusterOptions,
} from "@quorate/replication/replicate";
import { replicateInMemoryWith, replicateWith } from "@quorate/replication/replicate/internal";
import { raftConsensus } from "./consensus.ts";

/**
 * Starts one node of a state that is replicated with Raft. It resolves once the node has read its
 * directory, or with `join` once it is a member. Calls and reads wait for a majority.
 *
 * @throws {ReplicationError} `invalid-option`, `not-storable`, and the errors of `startMember`.
 *
 * @example
 * ```ts
 * import { replicate } from "@quorate/raft";
 *
 * const counter = await replicate({
 *   directory: "counter-data", // Add `listen` and `peers` to run on several machines.
 *   state: { total: 0 },
 *   actions: {
 *     add: (state, amount: number) => (state.total += amount),
 *   },
 * });
 *
 * await counter.ready();
 * await counter.actions.add(2); // Resolves once a majority has stored the call.
 * console.log(await counter.read((state) => state.total)); // 2 on the first run
 * await counter.stop();
 * ```
 *
 * @see The guide `docs/reference/replication-replicate.md`, which ships with this package.
 */
export function replicate<
  State extends object,
  A extends Actions<State>,
  Q extends object = object,
>(
  options: ReplicateOptions<State, A> & { readonly queries?: Q | undefined },
  dependencies?: MemberDependencies,
): Promise<Replicated<State, A, Q>> {
  return replicateWith(raftConsensus, options, dependencies);
}

/** Starts three Raft nodes with an in-memory network and disks, for tests of your actions. */
export function replicateInMemory<
  State extends object,
  A extends Actions<State>,
  Q extends object = object,
>(
  options: TestClusterOptions<State, A> & { readonly queries?: Q | undefined },
): Promise<TestCluster<State, A, Q>> {
  return replicateInMemoryWith(raftConsensus, options);
}
