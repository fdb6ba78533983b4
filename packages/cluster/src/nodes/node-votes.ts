import type { KvStateMachine } from "@quorate/kv";
import type { PaxosLogNode } from "@quorate/paxos/log";
import type { RaftNode } from "@quorate/raft";
import type { WaitOptions } from "@quorate/replication";
import type { Transport, Unsubscribe } from "@quorate/transport";
import { CONFIG, type ConfigNode } from "./shared-config.ts";

/**
 * A node's member of a shard.
 *
 * @internal
 */
export type ShardNode = RaftNode<KvStateMachine> | PaxosLogNode<KvStateMachine>;

/** What is asked of it here. */
export type VotingLog = Pick<ShardNode, "status" | "reconfigure"> &
  Partial<Pick<RaftNode<KvStateMachine>, "admitWithoutData" | "transferLeadership">>;

/** How a node stands in one of its parts. */
export interface Standing {
  /** Whether its votes count. */
  readonly votes: boolean;
  /** Absent of the register, which has none. */
  readonly leader?: string;
  readonly term: number;
  /** Of a leader by Raft: up to which entry it counts on each other node, whatever became of that. */
  readonly matchIndexes?: Readonly<Record<string, number>>;
}

/**
 * Asks for a node's standing in a part, to let another one lead there, to let another node come back there without
 * its data, to have it vote there again, or to have exactly the named nodes vote there.
 */
export type VoteRequest =
  | { readonly kind: "look" | "hand-over"; readonly part: string }
  | { readonly kind: "forget"; readonly part: string; readonly nodeId: string }
  | { readonly kind: "admit"; readonly part: string; readonly nodeId: string }
  | { readonly kind: "members"; readonly part: string; readonly voters: readonly string[] };

/**
 * `reason`: why it, or they, do not vote yet.
 *
 * @internal
 */
export type Admission =
  | { readonly votes: true }
  | { readonly votes: false; readonly reason: string };

const PROTOCOL = "quorate/cluster/votes";
/** A node that lost its data is sent all of it before it votes. */
const ADMIT_TIMEOUT_MS = 60_000;
/** Whoever asks for other members says itself when to give up, and what was sent by then may be lost. */
const MEMBERS_TIMEOUT_MS = 24 * 3_600_000;
const LOOK_TIMEOUT_MS = 1_000;
/** Some election timeouts. */
const HAND_OVER_TIMEOUT_MS = 5_000;

/**
 * Answers for the logs by their names, and for the register.
 *
 * @internal
 */
export function serveVotes(
  logs: ReadonlyMap<string, VotingLog>,
  config: Pick<ConfigNode, "votes" | "admitAll" | "changeMembers">,
  transport: Transport,
): Unsubscribe {
  const answer = async (
    request: VoteRequest,
    signal: AbortSignal,
  ): Promise<Standing | Admission> => {
    const log = logs.get(request.part);
    if (!log && request.part !== CONFIG) {
      return { votes: false, reason: `there is no ${request.part}` };
    }
    switch (request.kind) {
      case "members": {
        const { voters } = request;
        const options = { timeoutMs: MEMBERS_TIMEOUT_MS, signal };
        return log ? reconfigure(log, { voters }, options) : config.changeMembers(voters, options);
      }
      case "admit":
        if (!log) return config.admitAll(ADMIT_TIMEOUT_MS);
        // A voter of Raft stays one, whatever became of its data.
        if (isRaft(log)) return { votes: true };
        return reconfigure(log, { add: request.nodeId }, { timeoutMs: ADMIT_TIMEOUT_MS });
      case "forget":
        // A node of Paxos is given its votes again once it has everything.
        if (log && isRaft(log)) await log.admitWithoutData?.(request.nodeId);
        break;
      case "hand-over":
        await log?.transferLeadership?.();
        break;
      case "look":
    }
    return log ? standingOf(log) : { votes: config.votes, term: 0 };
  };
  return transport.onRequest(PROTOCOL, async (_from, bytes, signal) =>
    encode(await answer(decode(bytes) as VoteRequest, signal)),
  );
}

/** @throws {TransportError} as `Transport.request`. */
export async function askStanding(
  transport: Transport,
  nodeId: string,
  part: string,
  timeoutMs: number = LOOK_TIMEOUT_MS,
): Promise<Standing> {
  const request = encode({ kind: "look", part } satisfies VoteRequest);
  const answer = await transport.request(nodeId, PROTOCOL, request, { timeoutMs });
  return decode(answer) as Standing;
}

/** Has the leader of a part let another node lead. @throws {TransportError} */
export async function askHandOver(
  transport: Transport,
  leader: string,
  part: string,
): Promise<void> {
  const request = encode({ kind: "hand-over", part } satisfies VoteRequest);
  await transport.request(leader, PROTOCOL, request, { timeoutMs: HAND_OVER_TIMEOUT_MS });
}

/** Tells `voter` that a node has lost its data in a part. @throws {TransportError} */
export async function tellLoss(
  transport: Transport,
  voter: string,
  part: string,
  nodeId: string,
): Promise<void> {
  const request = encode({ kind: "forget", part, nodeId } satisfies VoteRequest);
  await transport.request(voter, PROTOCOL, request, { timeoutMs: LOOK_TIMEOUT_MS });
}

/** Asks `voter` to have `nodeId` vote again; of a log, that has to be its leader. Never rejects. */
export function askAdmission(
  transport: Transport,
  voter: string,
  part: string,
  nodeId: string,
): Promise<Admission> {
  return askForVotes(transport, voter, { kind: "admit", part, nodeId }, ADMIT_TIMEOUT_MS);
}

/**
 * Asks `voter` to have `voters` vote, and nobody else, as `askAdmission`. It may be repeated. When the signal
 * aborts, `voter` does no more for it.
 *
 * @internal
 */
export function askMembers(
  transport: Transport,
  voter: string,
  part: string,
  voters: readonly string[],
  signal: AbortSignal,
): Promise<Admission> {
  const request = { kind: "members", part, voters } as const;
  return askForVotes(transport, voter, request, MEMBERS_TIMEOUT_MS, signal);
}

async function askForVotes(
  transport: Transport,
  voter: string,
  request: VoteRequest,
  timeoutMs: number,
  signal?: AbortSignal,
): Promise<Admission> {
  try {
    const options = { timeoutMs: timeoutMs + LOOK_TIMEOUT_MS, ...(signal && { signal }) };
    return decode(await transport.request(voter, PROTOCOL, encode(request), options)) as Admission;
  } catch (error) {
    return { votes: false, reason: (error as Error).message };
  }
}

function standingOf(log: VotingLog): Standing {
  const status = log.status();
  const { leader, term, followers } = status;
  const known = { term, ...(leader !== undefined && { leader }) };
  const votes = status.isVoter;
  if (!followers || !isRaft(log)) return { ...known, votes };
  const matches = Object.entries(followers).map(
    ([id, { matchIndex }]) => [id, matchIndex] as const,
  );
  return { ...known, votes, matchIndexes: Object.fromEntries(matches) };
}

async function reconfigure(
  log: VotingLog,
  change: { readonly add: string } | { readonly voters: readonly string[] },
  options: WaitOptions,
): Promise<Admission> {
  const outcome = await log.reconfigure(change, options);
  return outcome.kind === "committed" ? { votes: true } : { votes: false, reason: outcome.reason };
}

function isRaft(log: VotingLog): boolean {
  return "votedFor" in log.status();
}

function encode(message: object): Uint8Array {
  return new TextEncoder().encode(JSON.stringify(message));
}

function decode(bytes: Uint8Array): unknown {
  return JSON.parse(new TextDecoder().decode(bytes));
}
