import type { KvStateMachine } from "@quorate/kv";
import type { PaxosLogNode } from "@quorate/paxos/log";
import type { RaftNode } from "@quorate/raft";
import type { WaitOptions } from "@quorate/replication";
import type { Transport, Unsubscribe } from "@quorate/transport";
import { unsupportedRelease } from "@quorate/runtime/internal";
import { is } from "@quorate/runtime/options/internal";
import { ClusterError } from "../cluster-error.ts";
import type { Admission } from "./admission.ts";
import { CONFIG, type ConfigNode } from "./shared-config.ts";
import { NAMES, parseMessage } from "./json-message.ts";
import type { PartList } from "./part-list.ts";

/** A node's replica of a shard: a Raft or Paxos log with a key-value state machine. */
export type ShardNode = RaftNode<KvStateMachine> | PaxosLogNode<KvStateMachine>;

/** The methods of a log that membership changes and repairs use. */
export type VotingLog = Pick<ShardNode, "status" | "reconfigure">;
export type WatchedLog = VotingLog & Pick<ShardNode, "onLeader">;

/** A node's voting state in one of its parts. */
export interface Standing {
  /** True if the node's vote counts. */
  readonly votes: boolean;
  /** Absent during an election, and for the register, which has no leader. */
  readonly leader?: string;
  readonly term: number;
  /** The log's voters, as far as the node knows. Absent for the register, and for an unknown part. */
  readonly voters?: readonly string[];
  /** Only for the register: the parts that the node started with. */
  readonly parts?: PartList | undefined;
  /** Only for the register: whether the node encrypts its files. */
  readonly isEncrypted?: boolean;
}

/**
 * A request about one part of a node:
 *
 * - `look`: return the node's `Standing`.
 * - `remove`: take the vote of `nodeId` in a log away.
 * - `admit`: restore the vote of `nodeId` in a log.
 * - `members`: make exactly `voters` the voters.
 */
export type VoteRequest =
  | { readonly kind: "look"; readonly part: string }
  | { readonly kind: "remove" | "admit"; readonly part: string; readonly nodeId: string }
  | { readonly kind: "members"; readonly part: string; readonly voters: readonly string[] };

const PROTOCOL = "quorate/cluster/votes";
/**
 * Effectively unlimited. The caller cancels with a signal, since a timeout would discard a
 * transfer.
 */
const MEMBERS_TIMEOUT_MS = 24 * 3_600_000;
const REQUEST_TIMEOUT_MS = 1_000;
const VOTES = { votes: is.boolean };
/** Several election timeouts. */
const REMOVE_TIMEOUT_MS = 5_000;

/** Handles `VoteRequest`s for the named logs and for the configuration register. */
export function serveVotes(
  logs: ReadonlyMap<string, VotingLog>,
  config: Pick<ConfigNode, "votes" | "changeMembers">,
  transport: Transport,
  parts: PartList,
  isEncrypted = false,
): Unsubscribe {
  const respond = async (
    from: string,
    request: VoteRequest,
    signal: AbortSignal,
  ): Promise<Standing | Admission> => {
    const log = logs.get(request.part);
    if (!log && request.part !== CONFIG) {
      return { votes: false, reason: `unknown part ${request.part}` };
    }
    switch (request.kind) {
      case "members": {
        const { voters } = request;
        const options = { timeoutMs: MEMBERS_TIMEOUT_MS, signal };
        return log ? reconfigure(log, { voters }, options) : config.changeMembers(voters, options);
      }
      case "admit":
        if (!log) throw new ClusterError("not-ready", unsupportedRelease(from));
        return reconfigure(log, { add: request.nodeId }, { timeoutMs: MEMBERS_TIMEOUT_MS, signal });
      case "remove":
        if (!log) return { votes: false, reason: "the register removes no single node" };
        return reconfigure(
          log,
          { remove: request.nodeId },
          { timeoutMs: REMOVE_TIMEOUT_MS, signal },
        );
      case "look":
        return log ? standingOf(log) : { votes: config.votes, term: 0, parts, isEncrypted };
      default:
        return { votes: false, reason: "unknown request kind" };
    }
  };
  return transport.onRequest(PROTOCOL, async (from, bytes, signal) =>
    encode(await respond(from, parseRequest(from, bytes), signal)),
  );
}

/** Requests a node's voting state in one part. @throws {TransportError} {ClusterError} */
export async function fetchStanding(
  transport: Transport,
  nodeId: string,
  part: string,
  timeoutMs: number = REQUEST_TIMEOUT_MS,
): Promise<Standing> {
  const request = encode({ kind: "look", part } satisfies VoteRequest);
  const response = await transport.request(nodeId, PROTOCOL, request, { timeoutMs });
  const standing = parseMessage<Standing>(`the response of ${nodeId}`, response, VOTES);
  // The response for an unknown part has no term.
  if ("term" in standing && !standing.voters && !standing.parts) {
    throw new ClusterError("not-ready", unsupportedRelease(nodeId));
  }
  return standing;
}

/** Requests that `voter`, which must be the leader of a log, remove `nodeId`. Never rejects. */
export function requestRemoval(
  transport: Transport,
  voter: string,
  part: string,
  nodeId: string,
  signal: AbortSignal,
): Promise<Admission> {
  const request = { kind: "remove", part, nodeId } as const;
  return requestVoterChange(transport, voter, request, REMOVE_TIMEOUT_MS, signal);
}

/** Requests that `voter`, which must be the leader of a log, readmit `nodeId`. Never rejects. */
export function requestAdmission(
  transport: Transport,
  voter: string,
  part: string,
  nodeId: string,
  signal: AbortSignal,
): Promise<Admission> {
  const request = { kind: "admit", part, nodeId } as const;
  return requestVoterChange(transport, voter, request, MEMBERS_TIMEOUT_MS, signal);
}

/**
 * Requests that `voter` make exactly `voters` the voters of a part. It is idempotent and never
 * rejects. Aborting `signal` also stops the work on `voter`.
 */
export function requestMembers(
  transport: Transport,
  voter: string,
  part: string,
  voters: readonly string[],
  signal: AbortSignal,
): Promise<Admission> {
  const request = { kind: "members", part, voters } as const;
  return requestVoterChange(transport, voter, request, MEMBERS_TIMEOUT_MS, signal);
}

async function requestVoterChange(
  transport: Transport,
  voter: string,
  request: VoteRequest,
  timeoutMs: number,
  signal: AbortSignal,
): Promise<Admission> {
  try {
    const options = { timeoutMs: timeoutMs + REQUEST_TIMEOUT_MS, signal };
    const response = await transport.request(voter, PROTOCOL, encode(request), options);
    return parseMessage<Admission>(`the response of ${voter}`, response, VOTES);
  } catch (error) {
    return { votes: false, reason: (error as Error).message };
  }
}

function standingOf(log: VotingLog): Standing {
  const { leader, term, voters, isVoter: votes } = log.status();
  return { term, ...(leader !== undefined && { leader }), voters, votes };
}

/** `votes: true` in the result means that the change was committed, even if it is a removal. */
async function reconfigure(
  log: VotingLog,
  change: Parameters<VotingLog["reconfigure"]>[0],
  options: WaitOptions,
): Promise<Admission> {
  const outcome = await log.reconfigure(change, options);
  return outcome.kind === "committed" ? { votes: true } : { votes: false, reason: outcome.reason };
}

function encode(message: object): Uint8Array {
  return new TextEncoder().encode(JSON.stringify(message));
}

function parseRequest(from: string, bytes: Uint8Array): VoteRequest {
  const source = "the voting request";
  const { kind } = parseMessage<{ readonly kind: string }>(source, bytes, { kind: is.string });
  // Its sender would let a node vote without its data, and only a failure stops it.
  if (kind === "forget") throw new ClusterError("not-ready", unsupportedRelease(from));
  const shape = {
    part: is.string,
    ...(kind === "members" && { voters: NAMES }),
    ...((kind === "admit" || kind === "remove") && { nodeId: is.string }),
  };
  return parseMessage<VoteRequest>(source, bytes, shape);
}
