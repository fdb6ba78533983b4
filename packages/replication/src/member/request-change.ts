import { type Clock, pause } from "@quorate/runtime";
import { markMaybeApplied } from "@quorate/runtime/errors/internal";
import { messageOf } from "@quorate/runtime/options/internal";
import { wasNotSent } from "@quorate/transport/internal";
import { ReplicationError } from "../replication-error.ts";
import { type Contacts, newestView } from "./contacts.ts";
import {
  CHANGE_PROTOCOL,
  type ChangeRequest,
  type ChangeResponse,
  type ClusterKey,
  decodeChangeResponse,
  describeMismatch,
  encodeJson,
  MAX_ATTEMPT_MS,
} from "./member-protocol.ts";
import type { MemberTransport } from "./member-transport.ts";

/** Pause between two attempts. */
export const RETRY_MS = 50;
/** Time for the leader's response to arrive after its own timeout, or after it was replaced. */
const RESPONSE_MARGIN_MS = 500;

const VERBS: Record<ChangeRequest["action"], string> = {
  "prepare-join": "add",
  "add-voter": "add",
  "add-learner": "add",
  "confirm-removed": "remove",
  remove: "remove",
  promote: "promote",
  lead: "transfer the leadership to",
  "step-down": "transfer the leadership from",
};

/** The parts of a node that talk to the rest of its cluster. */
export interface ClusterLink {
  readonly transport: MemberTransport;
  readonly contacts: Contacts;
  readonly clock: Clock;
}

export interface ChangeCall extends Pick<ChangeRequest, "action" | "address"> {
  readonly cluster: ClusterKey;
  readonly force?: boolean;
  /** On the link's clock. */
  readonly deadlineMs: number;
  readonly signal?: AbortSignal;
  /** Returns the leader if the local log knows it. Otherwise the contacts are queried. */
  readonly knownLeader?: () => string | undefined;
}

/**
 * Sends a change to the leader, and retries until it is committed or the deadline passes. In the
 * result, `wasMember` is false only if no attempt can have found the address in the membership.
 *
 * @throws {ReplicationError} `invalid-option`, `unavailable` or `outcome-unknown`.
 * @throws The signal's reason if it aborts.
 */
export async function requestChange(
  link: ClusterLink,
  call: ChangeCall,
): Promise<{ readonly index: number; readonly wasMember: boolean }> {
  const { action, address, deadlineMs, signal } = call;
  const failed = `cannot ${VERBS[action]} ${address}`;
  let mayBeApplied = false;
  const withDoubt = (error: unknown): unknown => (mayBeApplied ? markMaybeApplied(error) : error);
  for (;;) {
    if (signal?.aborted) throw withDoubt(signal.reason);
    const response = await attempt(link, call);
    if (response.kind === "done") {
      return { index: response.index, wasMember: response.wasMember || mayBeApplied };
    }
    mayBeApplied ||= response.kind === "unknown";
    if (signal?.aborted) throw withDoubt(signal.reason);
    if (response.kind === "invalid") {
      throw withDoubt(new ReplicationError("invalid-option", `${failed}: ${response.reason}`));
    }
    if (response.kind === "no-quorum" || link.clock.now() + RETRY_MS >= deadlineMs) {
      const effect = mayBeApplied
        ? "The change may still take effect; it is safe to repeat it"
        : "The membership is unchanged";
      const code = mayBeApplied ? "outcome-unknown" : "unavailable";
      throw new ReplicationError(code, `${failed}: ${response.reason}. ${effect}`);
    }
    await pause(link.clock, RETRY_MS, [signal]);
  }
}

async function attempt(link: ClusterLink, call: ChangeCall): Promise<ChangeResponse> {
  const { transport, contacts, clock } = link;
  const { action, address, force = false, signal } = call;
  const { leader, problems } = await findLeader(link, call);
  if (leader === undefined) {
    return { kind: "retry", reason: ["the cluster has no leader", ...problems].join("; ") };
  }
  contacts.dial([leader]);
  const remainingMs = Math.max(RETRY_MS, Math.ceil(call.deadlineMs - clock.now()));
  const timeoutMs = Math.min(remainingMs, MAX_ATTEMPT_MS);
  const request = encodeJson({
    action,
    address,
    clusterId: call.cluster.clusterId,
    force,
    timeoutMs,
  });
  const ended = new AbortController();
  const abort = (): void => ended.abort(signal?.reason);
  if (signal?.aborted) abort();
  signal?.addEventListener("abort", abort);
  // After a failed query, the request still ends at its timeout.
  abortOnceReplaced(link, call, leader, ended).catch(() => {});
  const options = { timeoutMs: timeoutMs + RESPONSE_MARGIN_MS, signal: ended.signal };
  try {
    return decodeChangeResponse(await transport.request(leader, CHANGE_PROTOCOL, request, options));
  } catch (error) {
    const reason = `the request to the leader ${leader} failed (${messageOf(error)})`;
    return { kind: wasNotSent(error) ? "retry" : "unknown", reason };
  } finally {
    signal?.removeEventListener("abort", abort);
    ended.abort();
  }
}

async function findLeader(
  { contacts }: ClusterLink,
  call: ChangeCall,
): Promise<{ readonly leader: string | undefined; readonly problems: readonly string[] }> {
  const known = call.knownLeader?.();
  if (known !== undefined) return { leader: known, problems: [] };
  const { views, problems } = await contacts.findLeader(call.cluster);
  const own = [...views].filter(([peer, view]) => !describeMismatch(call.cluster, peer, view));
  for (const [, view] of own) contacts.follow(view);
  // A frozen contact delays the query, and the local log may have learned of a new leader since.
  return { leader: call.knownLeader?.() ?? newestView(own)?.leader, problems };
}

/**
 * Aborts a request once two successive polls have found another leader. The interval between them
 * gives a deposed recipient time to respond. Polling is necessary because a new leader does not
 * contact a joining node.
 */
async function abortOnceReplaced(
  link: ClusterLink,
  call: ChangeCall,
  recipient: string,
  request: AbortController,
): Promise<void> {
  const nextPoll = (): Promise<void> => pause(link.clock, RESPONSE_MARGIN_MS, [request.signal]);
  let due = nextPoll();
  for (let polls = 0; polls < 2;) {
    await due;
    if (request.signal.aborted) return;
    // The interval includes the query, which can be slow.
    due = nextPoll();
    const { leader = recipient } = await findLeader(link, call);
    polls = leader === recipient ? 0 : polls + 1;
  }
  request.abort(new Error("it was replaced and did not respond"));
}
