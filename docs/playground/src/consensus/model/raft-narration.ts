import type { LogPosition } from "@quorate/raft";
import type { Message } from "@quorate/raft/internal";
import { type MessageLabel, type NodeState, type Note, type Receipt, valueOf } from "./replica.ts";
import { nameOfValue } from "./wording.ts";

export function labelRaftMessage(message: Message): MessageLabel {
  switch (message.type) {
    case "pre-vote-request":
      return { text: "pre-vote?", topic: "pre-vote", kind: "request" };
    case "pre-vote-reply":
      return message.granted
        ? { text: "pre-vote: yes", topic: "pre-vote", kind: "reply" }
        : { text: "pre-vote: no", topic: "pre-vote", kind: "refusal" };
    case "vote-request":
      return { text: `vote in term ${message.term}?`, topic: "election", kind: "request" };
    case "vote-granted":
      return { text: "vote: yes", topic: "election", kind: "reply" };
    case "vote-denied":
      return { text: "vote: no", topic: "election", kind: "refusal" };
    case "append-request": {
      const [entry] = message.entries;
      const text = entry ? `append ${nameOfValue(valueOf(entry))}` : "log check";
      return { text, topic: "entry", kind: "request" };
    }
    case "append-accepted":
      return { text: `stored up to ${message.matchIndex}`, topic: "entry", kind: "reply" };
    case "append-rejected":
      return { text: "logs differ", topic: "entry", kind: "refusal" };
    case "commit-notice":
      return { text: `commit ${message.commitIndex}`, topic: "heartbeat", kind: "request" };
    case "heartbeat-reply":
      return { text: "heartbeat reply", topic: "heartbeat", kind: "reply" };
    default:
      return { text: message.type, topic: "heartbeat", kind: "request" };
  }
}

export function explainRaftPromotion({ role, term, log }: NodeState): string {
  return role === "candidate"
    ? `A majority would vote for {}, which started term ${term} and requested the real votes.`
    : `With a majority of the votes, {} became the leader of term ${term} and appended a no-op as entry ${log.length}.`;
}

/** Describes what the core did with a message. The outcome is read from its reply and its state. */
export function explainRaftReceipt(receipt: Receipt<Message>): Note {
  const { from, message, before } = receipt;
  const byReceiver = (sentence: string): Note => ({ node: before.id, sentence });
  const bySender = (sentence: string): Note => ({ node: from, sentence });
  const to = before.id;
  if (message.type === "pre-vote-request") return byReceiver(explainPreVote(receipt, message));
  if (message.type === "vote-request") return byReceiver(explainVote(receipt, message));
  if (message.type === "pre-vote-reply" && message.granted) {
    return bySender(`${to} received a pre-vote from {}.`);
  }
  const isReply = labelRaftMessage(message).kind !== "request";
  if (isReply && message.term > before.term) {
    return bySender(`${to} learned from {} that term ${message.term} has started.`);
  }
  if (message.term < before.term) {
    return byReceiver(
      `{} rejected a message from ${from}, because term ${message.term} is older than term ${before.term}.`,
    );
  }
  switch (message.type) {
    case "pre-vote-reply":
    case "vote-denied":
      return bySender(`${to} received a refusal from {}.`);
    case "vote-granted":
      return bySender(`${to} received a vote from {}.`);
    case "append-request":
      return byReceiver(explainAppend(receipt, message));
    case "append-accepted":
      return bySender(`${to} learned that {} stored the log up to entry ${message.matchIndex}.`);
    case "append-rejected":
      return bySender(`${to} learned that {} needed earlier entries first.`);
    case "commit-notice":
      return byReceiver(`{} learned from ${from} how much is committed.`);
    case "heartbeat-reply":
      return bySender(`${to} received a heartbeat reply from {}.`);
    default:
      return byReceiver(`{} received a heartbeat from ${from} and restarted the election timer.`);
  }
}

type MessageOf<Type> = Extract<Message, { readonly type: Type }>;

function explainPreVote(
  { from, before, reply }: Receipt<Message>,
  { term, last }: MessageOf<"pre-vote-request">,
): string {
  if (reply?.type === "pre-vote-reply" && reply.granted) {
    return `{} granted ${from} a pre-vote: no leader was in contact, and ${from}’s log is up to date.`;
  }
  const reason =
    term <= before.term
      ? `term ${before.term} has already started`
      : (explainLag(from, last, before) ?? explainLiveLeader(before));
  return `{} refused ${from} a pre-vote, because ${reason}.`;
}

function explainVote(
  { from, before, after, reply }: Receipt<Message>,
  { term, last }: MessageOf<"vote-request">,
): string {
  if (reply?.type === "vote-granted") return `{} voted for ${from} in term ${term}.`;
  if (!reply) return `{} ignored ${from}’s vote request, because ${explainLiveLeader(before)}.`;
  if (term < before.term) {
    return `{} refused to vote for ${from}, because term ${before.term} has already started.`;
  }
  if (after.votedFor === after.id) {
    return `{} refused to vote for ${from}, having also campaigned in term ${term}.`;
  }
  if (after.votedFor !== undefined) {
    return `{} refused to vote for ${from}, having voted for ${after.votedFor} in term ${term}.`;
  }
  const reason = explainLag(from, last, before) ?? `term ${term} already has a leader`;
  return `{} refused to vote for ${from}, because ${reason}.`;
}

function explainLiveLeader({ role }: NodeState): string {
  return role === "leader" ? "it is the leader itself" : "a leader was in contact recently";
}

/** Says how a candidate's log is behind a voter's, if it is. */
function explainLag(candidate: string, last: LogPosition, { log }: NodeState): string | undefined {
  const term = log.at(-1)?.term ?? 0;
  if (last.index === 0 && log.length > 0) return `${candidate}’s log is behind: it is empty`;
  if (last.term < term) {
    return `${candidate}’s log is behind: it ends in term ${last.term}, not ${term}`;
  }
  if (last.term > term || last.index >= log.length) return undefined;
  return `${candidate}’s log is behind: it ends at entry ${last.index}, not ${log.length}`;
}

function explainAppend(
  { from, before, reply }: Receipt<Message>,
  { previous, entries: [entry] }: MessageOf<"append-request">,
): string {
  if (reply?.type === "append-rejected") {
    const reason = before.log[previous.index - 1] ? "is from another term" : "is missing";
    return `{} rejected ${from}’s append, because the preceding entry ${previous.index} ${reason}.`;
  }
  if (!entry) return `{} confirmed that the log matches ${from}’s up to entry ${previous.index}.`;
  const index = previous.index + 1;
  const replaced = before.log[previous.index];
  const value = nameOfValue(valueOf(entry));
  if (!replaced) return `{} stored ${value} as entry ${index}.`;
  if (replaced.term === entry.term) return `{} already had entry ${index}.`;
  return `{} replaced entry ${index}, ${nameOfValue(replaced.value)} of term ${replaced.term}, with ${value} of term ${entry.term}, because the leader’s log wins a conflict.`;
}
