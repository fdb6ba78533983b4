import {
  type Algorithm,
  EncodeOnceCodec,
  type MessageCodec,
  ownTrouble,
  type Stalls,
  stoppedStatus,
} from "@quorate/replication/internal";
import { explainLosses, followerStatuses } from "@quorate/replication/internal";
import { formatBallot, isSameBallot } from "../../core/ballot.ts";
import { LogCore } from "../core/log-core.ts";
import type { Message } from "../core/message.ts";
import { decodeMessage, encodeMessage } from "../core/message-codec.ts";
import type { RecoveredNode } from "../storage/paxos-log-storage.ts";
import type { ValidatedPaxosLogOptions } from "./options.ts";
import type { PaxosLogStatus } from "./paxos-log-node.ts";

/** Describes Multi-Paxos to the replicated-log driver. */
export function paxosLogAlgorithm(
  nodeId: string,
  options: ValidatedPaxosLogOptions,
): Algorithm<RecoveredNode, LogCore, Message, PaxosLogStatus> {
  return {
    name: "paxos-log",
    codec: createMessageCodec(),
    firstStart: {
      voters: options.voters,
      bootstrap: options.saysBootstrap,
      isBlank: ({ promised, log }) => promised.round === 0 && log.lastIndex === 0,
      termOf: ({ promised }) => promised.round,
      // Only a node that votes announces its storage ID. Any other gets its vote when it is added,
      // and that configuration pins its storage ID.
      isTold: ({ identity }) => identity.votes,
    },
    pinnedStorageId: ({ server }, name) =>
      server.acceptor.configurations.latest.voters.find(({ node }) => node === name)?.storageId,
    withoutVote: (core) => core.votesNoMore(),
    logOf: ({ log }) => log,
    createCore: (recovered, random) =>
      new LogCore({ ...options, id: nodeId }, recovered.identity, recovered, random),
    status: statusOf,
    stoppedStatus: () => ({ ...stoppedStatus(nodeId, options.voters), ballot: "none" }),
    explain: (core, { status, isRestoring, stalls }) => explain(core, status, isRestoring, stalls),
  };
}

/** Creates a codec for one node. An accept that goes to several followers is encoded only once. */
function createMessageCodec(): MessageCodec<Message> {
  return new EncodeOnceCodec({ encode: encodeMessage, decode: decodeMessage }, isSameAccept);
}

/** A slot has only one entry per ballot, so the entries need not be compared. */
function isSameAccept(message: Message, other: Message): boolean {
  return (
    message.type === "accept" &&
    other.type === "accept" &&
    message.first === other.first &&
    message.decided === other.decided &&
    message.entries.length === other.entries.length &&
    isSameBallot(message.ballot, other.ballot)
  );
}

/** Returns the status of a running node. */
function statusOf(core: LogCore, appliedIndex: number): PaxosLogStatus {
  const { server, role, leadership } = core;
  const { acceptor } = server;
  const { log, configurations } = acceptor;
  const { nodes, learners } = configurations.at(acceptor.decided + 1);
  return {
    nodeId: server.id,
    // A canvasser is in the pre-vote phase.
    role: role === "canvasser" ? "candidate" : role,
    leader: server.leader,
    term: server.term,
    ballot: formatBallot(acceptor.promised),
    isVoter: server.isVoter,
    commitIndex: acceptor.decided,
    appliedIndex,
    lastIndex: leadership?.lastIndex ?? log.lastIndex,
    firstIndex: log.base.index + 1,
    snapshotIndex: server.snapshot.index,
    voters: nodes,
    learners,
    followers:
      leadership &&
      followerStatuses(
        leadership.peers,
        // `storageIdentity` identifies the data that the peer reported. A wiped voter's is not admitted.
        (node, { storageIdentity }) =>
          storageIdentity !== undefined && configurations.latest.admits(node, storageIdentity),
      ),
  };
}

/** Returns human-readable reasons why a node makes no progress. Empty if it is healthy. */
function explain(
  core: LogCore,
  status: PaxosLogStatus,
  isRestoring: boolean,
  stalls: Stalls,
): string[] {
  return [
    ...leaderTrouble(status),
    ...explainLosses(status),
    ...followerTrouble(core, status, stalls),
    ...membershipTrouble(status),
    ...ownTrouble(status, core.diskPendingMs, isRestoring, stalls.apply),
  ];
}

function membershipTrouble({ isVoter, nodeId, voters, learners }: PaxosLogStatus): string[] {
  if (isVoter || learners.includes(nodeId)) return [];
  const reason = voters.includes(nodeId)
    ? "has lost its data"
    : "was removed, or has not been added yet";
  return [
    `${nodeId} does not vote because it ${reason}, and waits for a reconfiguration that adds it`,
  ];
}

function leaderTrouble({ role, leader, ballot, voters, nodeId }: PaxosLogStatus): string[] {
  if (role === "candidate") {
    return [
      `${nodeId} knows of no leader and is campaigning (promised ballot ${ballot}): ` +
        `it needs responses from ${quorumOf(voters)} of ${voters.length} voters`,
    ];
  }
  if (leader === undefined) return [`${nodeId} knows of no leader yet (promised ballot ${ballot})`];
  return [];
}

function followerTrouble(core: LogCore, status: PaxosLogStatus, stalls: Stalls): string[] {
  const { followers, commitIndex, voters, nodeId } = status;
  if (!followers) return [];
  const trouble = Object.entries(followers).flatMap(([id, { active, state }]) => {
    // Until a new leader proposes, followers acknowledge nothing and only report their decided slots.
    const isUpToDate = core.leadership?.peers.get(id)?.isUpTo(status.lastIndex);
    const isStalled = stalls.followers.includes(id) && !isUpToDate;
    if (isStalled && !active) return [`${id} has not responded recently`];
    if (state === "snapshot")
      return [`${id} is being sent a snapshot, because the slots it is missing were compacted`];
    if (isStalled && state === "probe")
      return [`${id} is being probed, because its log position is not known yet`];
    return [];
  });
  const wiped = Object.entries(followers)
    .filter(([id, { isVoter, active }]) => !isVoter && active && voters.includes(id))
    .filter(([id]) => {
      const reported = core.leadership?.peers.get(id)?.storageIdentity;
      return (
        reported && !core.server.acceptor.configurations.at(commitIndex + 1).admits(id, reported)
      );
    })
    .map(([id]) => `${id} has lost its data, and does not vote until it is added again`);
  if (!stalls.commit) return [...trouble, ...wiped];
  const accepted = Object.values(followers).filter(
    ({ matchIndex, isVoter }) => isVoter && matchIndex > commitIndex,
  ).length;
  return [
    ...trouble,
    ...wiped,
    `slot ${commitIndex + 1} is not decided: besides ${nodeId}, ${accepted} of ` +
      `${voters.length - 1} voters have accepted it, and a quorum is ${quorumOf(voters)} of ${voters.length}`,
  ];
}

function quorumOf(voters: readonly string[]): number {
  return Math.floor(voters.length / 2) + 1;
}
