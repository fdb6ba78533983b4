import type { StateMachine } from "@quorate/replication";
import {
  type Algorithm,
  bytesInMemory,
  type DriverDependencies,
  EncodeOnceCodec,
  explainMember,
  type Persisted,
  ReconfigurableLog,
  requireVoters,
  stoppedStatus,
  validatedNodeOptions,
} from "@quorate/replication/internal";
import type { MemberStatus, NodeOptions, ReconfigurableNode } from "@quorate/replication/driver";
import { followerStatuses } from "@quorate/replication/internal";
import type { StoredHistory, Write } from "../core/history.ts";
import type { Message } from "../core/message.ts";
import { decodeMessage, encodeMessage } from "../core/message-codec.ts";
import type { CoreOptions } from "../core/peer.ts";
import { ZabCore } from "../core/zab-core.ts";

const MAX_VOTERS = 15;

export interface ZabOptions extends NodeOptions {
  /** The initial voters. A node that joins lists the current voters, without itself. */
  readonly voters: readonly string[];
  /** Whether an empty storage means a first start or lost data. @default asks the other voters */
  readonly bootstrap?: boolean | undefined;
}

/**
 * Creates a node without starting it.
 *
 * @throws {ReplicationError} `invalid-option`.
 */
export function createZabNode<S extends StateMachine>(
  options: ZabOptions,
  dependencies: DriverDependencies<S, StoredHistory, Write, Persisted>,
): ReconfigurableNode<S> {
  const { transport, storage } = dependencies;
  const { voters, bootstrap } = options;
  requireVoters(voters, MAX_VOTERS);
  const all = validatedNodeOptions(options, transport);
  const maxLogBytesInMemory = bytesInMemory(storage, all);
  const core = { id: transport.nodeId, ...all, voters, maxLogBytesInMemory };
  return new ReconfigurableLog(all, dependencies, describeZab(core, bootstrap), MAX_VOTERS);
}

function describeZab(
  options: CoreOptions,
  bootstrap: boolean | undefined,
): Algorithm<StoredHistory, ZabCore, Message, MemberStatus> {
  return {
    name: "zab",
    codec: new EncodeOnceCodec({ encode: encodeMessage, decode: decodeMessage }, isSameProposal),
    firstStart: {
      voters: options.voters,
      bootstrap,
      isBlank: ({ acceptedEpoch, log }) => acceptedEpoch === 0 && log.lastIndex === 0,
      termOf: ({ acceptedEpoch }) => acceptedEpoch,
    },
    votersOf: ({ server }) => server.voters.ids,
    configuredAt: ({ server }) =>
      server.zxidAt(Math.max(server.log.configured?.index ?? 0, server.log.base.index)),
    logOf: ({ log }) => log,
    createCore: (stored, random, joinedAt) => new ZabCore({ joinedAt, ...options }, stored, random),
    status: statusOf,
    stoppedStatus: () => stoppedStatus(options.id, options.voters),
    explain: (core, { status, isRestoring, stalls }) => [
      ...explainPhase(core),
      ...explainMember(status, core.server.history.pendingMs, isRestoring, stalls),
    ],
  };
}

/** Within an epoch, the leader's history only grows, so equal ranges have equal entries. */
function isSameProposal(one: Message, other: Message): boolean {
  if (one.type !== "proposal" || other.type !== "proposal" || one.epoch !== other.epoch)
    return false;
  const isSameRange =
    one.previous.index === other.previous.index && one.entries.length === other.entries.length;
  return isSameRange && one.commitIndex === other.commitIndex;
}

function statusOf({ server, role, leadership }: ZabCore, appliedIndex: number): MemberStatus {
  const { id, leader, term, voters, commitIndex, log, snapshot } = server;
  return {
    nodeId: id,
    role,
    leader,
    term,
    isVoter: voters.has(id),
    commitIndex,
    appliedIndex,
    lastIndex: log.lastIndex,
    firstIndex: log.firstIndex,
    snapshotIndex: snapshot.index,
    voters: voters.ids,
    learners: voters.learners,
    followers: leadership && followerStatuses(leadership.links, (node) => voters.has(node)),
  };
}

function explainPhase({ server, leadership }: ZabCore): string[] {
  const { id, term, voters, mayVote } = server;
  if (leadership?.isBroadcasting === false) {
    return [`${id} leads term ${term}, but writes wait until a majority has synchronized with it`];
  }
  if (mayVote || !voters.has(id)) return [];
  return [
    `${id} does not vote yet: it has not received the log up to the point at which it joined`,
  ];
}
