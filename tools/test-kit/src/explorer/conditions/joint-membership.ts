import {
  type Configuration,
  type ConfiguredLog,
  type Members,
  payloadOf,
} from "@quorate/replication/internal";
import type { LogPosition } from "@quorate/replication/driver";
import {
  type ExploredCore,
  type InForce,
  type Membership,
  nodeNames,
  type Setup,
} from "../explored-algorithm.ts";

type JointCore = ExploredCore & {
  readonly server: {
    readonly log: ConfiguredLog;
    readonly voters: Configuration;
    readonly commitIndex: number;
  };
};

interface Configured extends InForce {
  readonly members: Members;
}

/** Derives the members at every entry for joint consensus, and checks each step of a change. */
export class JointMembership implements Membership {
  readonly #initial: Configured;
  /** By term and index. */
  readonly #known = new Map<number, Configured[]>();
  readonly #verified = new WeakMap<Members, Configured>();

  constructor({ voters }: Setup) {
    this.#initial = configured(0, { voters: nodeNames(voters) }, []);
    this.#known.set(0, [this.#initial]);
  }

  inForceAt(core: JointCore): InForce {
    const { id, log, voters } = core.server;
    const expected = this.#at(core, log.lastIndex);
    if (this.#verified.get(voters.members) !== expected) {
      requireMembers(`${id} uses`, voters.members, expected.members);
      this.#verified.set(voters.members, expected);
    }
    return expected;
  }

  checkSnapshot({ index, term }: LogPosition, bytes: Uint8Array | undefined): void {
    const members = bytes ? parse(bytes) : this.#initial.members;
    requireMembers(`the snapshot at ${index} has`, members, this.#known.get(term)![index]!.members);
  }

  /** An entry is first seen in the log of the leader that creates it. */
  #at(core: JointCore, index: number): Configured {
    const { id, log, commitIndex } = core.server;
    const term = log.termAt(index)!;
    if (!this.#known.has(term)) this.#known.set(term, []);
    const known = this.#known.get(term)!;
    if (known[index]) return known[index];
    const entry = log.entryAt(index);
    if (!entry) throw new Error(`${id} has entry ${index}/${term}, which no leader has created`);
    const previous = this.#at(core, index - 1);
    if (entry.kind !== "configuration") return (known[index] = previous);
    const next = parse(payloadOf(entry));
    if (previous.index > commitIndex) {
      throw new Error(
        `${id} appends a configuration before the one at ${previous.index} is committed`,
      );
    }
    const isContinuous = listOf(next.outgoing ?? next.voters) === listOf(previous.members.voters);
    if (
      !isContinuous ||
      (next.outgoing && previous.isChanging) ||
      next.learners?.some((node) => next.voters.includes(node))
    ) {
      throw new Error(`${id} changes ${format(previous.members)} directly to ${format(next)}`);
    }
    return (known[index] = configured(index, next, previous.members.outgoing ?? []));
  }
}

function configured(index: number, members: Members, removed: readonly string[]): Configured {
  const { voters, outgoing, learners = [] } = members;
  const majorities = outgoing ? [voters, outgoing] : [voters];
  const electable = [...majorities.flat(), ...removed];
  return { index, members, majorities, electable, learners, isChanging: outgoing !== undefined };
}

function requireMembers(subject: string, found: Members, expected: Members): void {
  if (format(found) === format(expected)) return;
  throw new Error(`${subject} the members ${format(found)}, but ${format(expected)} are in force`);
}

function parse(bytes: Uint8Array): Members {
  return JSON.parse(Buffer.from(bytes).toString()) as Members;
}

function format({ voters, outgoing, learners }: Members): string {
  return `(voters ${listOf(voters)}; outgoing ${listOf(outgoing)}; learners ${listOf(learners)})`;
}

function listOf(names: readonly string[] = []): string {
  return names.toSorted().join() || "none";
}
