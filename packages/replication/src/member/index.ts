/**
 * Runs a Raft or Paxos node from a directory and addresses. This layer owns the transport, creates
 * or joins a cluster, and dials the current members.
 *
 * @example
 * ```ts fragment
 * import { raftConsensus } from "@quorate/raft";
 * import { startMember } from "@quorate/replication/member";
 *
 * await using member = await startMember(
 *   { directory: "data/d", listen: "127.0.0.1:7004", join: "127.0.0.1:7001" },
 *   { consensus: raftConsensus, machine },
 * );
 * console.log(member.members());
 * ```
 *
 * @packageDocumentation
 */
export type { Consensus, ConsensusDependencies, ConsensusOptions } from "./consensus.ts";
export type { Member, MemberHealth, MemberMetrics, Members, RemoveOptions } from "./member.ts";
export type { MemberDependencies, MemberOptions } from "./member-options.ts";
export type { MemberTransport } from "./member-transport.ts";
export { type MemberParts, startMember } from "./start-member.ts";
