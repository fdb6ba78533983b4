import { decodeMembers } from "@quorate/replication/internal";
import { textOf } from "@quorate/test-kit/explorer";
import { type Entry, type Members, payloadOf } from "@quorate/replication/internal";
import type { Envelope } from "../scripted-raft.ts";
import type { TlaValue } from "./tla-value.ts";
import type { Sent, Transition } from "./traced-cluster.ts";

/** A message in the format of the published specification. */
export interface SpecMessage {
  readonly [field: string]: TlaValue;
}

/** The delivered messages in the specification's format, by transition and by envelope. */
export interface Delivered {
  readonly at: ReadonlyMap<Transition, SpecMessage>;
  readonly of: ReadonlyMap<Envelope, readonly SpecMessage[]>;
}

/** An entry in the specification's format. */
type SpecEntry =
  | {
      readonly term: number;
      readonly type: "value";
      readonly value: { readonly val: string };
    }
  | {
      readonly term: number;
      readonly type: "configuration";
      readonly value: SpecMembers;
    };

interface SpecMembers {
  readonly [set: string]: ReadonlySet<string>;
}

/** A no-op entry becomes a client request with an empty value. */
export function specEntry(entry: Entry): SpecEntry {
  const { term, kind } = entry;
  return kind === "configuration"
    ? { term, type: kind, value: specMembers(decodeMembers(payloadOf(entry))) }
    : { term, type: "value", value: { val: textOf(entry) } };
}

export function specMembers({ voters, outgoing }: Members): SpecMembers {
  return { voters: new Set(voters), outgoing: new Set(outgoing) };
}

export function deliveredMessages(transitions: readonly Transition[]): Delivered {
  const sent = new Map(
    transitions.flatMap((transition) => transition.sent.map((each) => [each.envelope, each])),
  );
  const at = new Map<Transition, SpecMessage>();
  const of = new Map<Envelope, SpecMessage[]>();
  for (const transition of transitions) {
    const envelope = transition.cause;
    if (typeof envelope === "string") continue;
    const message = specMessage(sent.get(envelope)!, transition);
    if (!message) continue;
    at.set(transition, message);
    of.set(envelope, [...(of.get(envelope) ?? []), message]);
  }
  return { at, of };
}

/** Returns undefined if the message conveys at most a term, or was ignored as if it were lost. */
function specMessage(
  { envelope, committedTerm }: Sent,
  { before, after }: Transition,
): SpecMessage | undefined {
  const { from, to, message } = envelope;
  if (message.term !== after.term) return undefined;
  const common = { mterm: message.term, msource: from, mdest: to };
  switch (message.type) {
    case "vote-request": {
      if (after.vote !== from) return undefined;
      const { index: mlastLogIndex, term: mlastLogTerm } = message.last;
      return { mtype: "vote-request", ...common, mlastLogIndex, mlastLogTerm };
    }
    case "vote-granted":
      return { mtype: "vote-response", ...common, mvoteGranted: true };
    case "append-accepted": {
      const result = { msuccess: true, mmatchIndex: message.matchIndex };
      return { mtype: "append-response", msubtype: "app", ...common, ...result };
    }
    case "append-request": {
      if (message.previous.term > message.term) return undefined; // An inquiry changes nothing.
      // The specification accepts no entries from a message that starts before the commit index.
      // The leader could equally have sent only the later entries.
      const known = Math.max(0, before.commitIndex - message.previous.index);
      if (known > 0 && known >= message.entries.length) return undefined;
      const index = message.previous.index + known;
      const term = known === 0 ? message.previous.term : [...message.entries][known - 1]!.term;
      const entries = message.entries.slice(known);
      return { ...common, ...append({ index, term }, [...entries], message.commitIndex) };
    }
    case "heartbeat":
    case "commit-notice":
      // The specification's own heartbeats commit nothing on a server that knows of no commit yet.
      if (after.commitIndex === before.commitIndex) return undefined;
      return {
        ...common,
        ...append(
          { index: message.commitIndex, term: committedTerm ?? 0 },
          [],
          message.commitIndex,
        ),
      };
    default:
      return undefined;
  }
}

function append(
  previous: { readonly index: number; readonly term: number },
  entries: readonly Entry[],
  commitIndex: number,
): SpecMessage {
  return {
    mtype: "append-request",
    msubtype: "app",
    mprevLogIndex: previous.index,
    mprevLogTerm: previous.term,
    mentries: entries.map(specEntry),
    mcommitIndex: Math.min(commitIndex, previous.index + entries.length),
  };
}
