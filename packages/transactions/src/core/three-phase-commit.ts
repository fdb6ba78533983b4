/**
 * Three-phase commit (Skeen, 1981) with quorum-based termination (Keidar and Dolev, 1998).
 *
 * The first member collects all votes in ballot 0, has a quorum pre-commit, and then announces the
 * verdict. A member that times out starts a higher ballot: it collects the states of a quorum,
 * adopts the verdict that was prepared in the highest ballot, or else abort, and has a quorum
 * prepare that verdict. Any two majorities overlap, so no later ballot changes a final verdict.
 */
import { is, type OptionRules, required, type Rule } from "@quorate/runtime/options/internal";
import { validate } from "../transactions-error.ts";
import type { Verdict } from "./coordinator.ts";

/** A pre-commit or pre-abort, and the ballot that requested it. */
interface Prepared {
  readonly ballot: number;
  readonly verdict: Verdict;
}

type Phase = "vote" | "state" | "prepare";

/** A message between members. It is plain JSON, and may be lost, duplicated or delayed. */
export type CommitMessage =
  | {
      readonly type: "question";
      readonly phase: Phase;
      readonly ballot: number;
      /** The verdict to prepare. Present only in the `prepare` phase. */
      readonly verdict?: Verdict;
    }
  | {
      readonly type: "answer";
      readonly phase: Phase;
      readonly ballot: number;
      readonly prepared?: Prepared;
    }
  | { readonly type: "decided"; readonly verdict: Verdict };

/** A message that the caller must send to the member `to`. */
export interface OutgoingMessage {
  readonly to: string;
  readonly message: CommitMessage;
}

/** The state that a member must persist before it sends messages. */
export interface MemberState {
  /** Whether this member can commit. */
  readonly vote: boolean;
  /** The highest ballot that this member has responded to. */
  readonly ballot: number;
  /** The latest pre-commit or pre-abort. */
  readonly prepared?: Prepared;
  /** The final verdict. Absent until this member knows it. */
  readonly verdict?: Verdict;
}

/** Options for `ThreePhaseCommit`. */
export interface ThreePhaseCommitOptions {
  /** This member's ID, which must be in `members`. */
  readonly id: string;
  /** The distinct IDs of all members, in the same order everywhere. The first calls `begin`. */
  readonly members: readonly string[];
  /** This member's vote or, after a restart, its whole persisted state. */
  readonly state: Pick<MemberState, "vote"> & Partial<MemberState>;
  /**
   * The members that must have prepared a verdict before it is final. `majority` is always safe,
   * and blocks without a majority. `reachable` assumes that unresponsive members have crashed, as
   * Skeen's protocol does, so a partition or an early timeout can produce both verdicts.
   *
   * @default "majority"
   */
  readonly quorum?: "majority" | "reachable";
}

const VERDICT = is.oneOf("commit", "abort");
const PHASE = is.oneOf("vote", "state", "prepare");
const MESSAGE = is.object("a message of another member");
const MESSAGE_TYPE = is.oneOf("question", "answer", "decided");
const BALLOT = is.integer({ min: 0 });
/** Databases and serializers often turn an absent field into `null`. */
const ABSENT: Rule = { expected: "absent", accepts: (value) => (value ?? null) === null };
const OPTIONAL_PREPARED = is.either(
  {
    expected: "{ ballot, verdict }",
    accepts: (value) => {
      const { ballot, verdict } = (value ?? {}) as Partial<Prepared>;
      return BALLOT.accepts(ballot) && VERDICT.accepts(verdict);
    },
  },
  ABSENT,
);
const RULES: OptionRules<ThreePhaseCommitOptions> = {
  id: required(is.string),
  members: required(is.arrayOf(is.string)),
  state: required(
    is.options<ThreePhaseCommitOptions["state"]>({
      vote: required(is.boolean),
      ballot: BALLOT,
      prepared: OPTIONAL_PREPARED,
      verdict: is.either(VERDICT, ABSENT),
    }),
  ),
  quorum: is.oneOf("majority", "reachable"),
};
const DISTINCT: Rule = {
  expected: "free of duplicates",
  accepts: (members) => new Set(members as string[]).size === (members as string[]).length,
};

function validateMessage(message: CommitMessage): void {
  validate.argument("message", message, MESSAGE);
  validate.argument("message.type", message.type, MESSAGE_TYPE);
  if (message.type === "decided") {
    validate.argument("message.verdict", message.verdict, VERDICT);
    return;
  }
  validate.argument("message.phase", message.phase, PHASE);
  validate.argument("message.ballot", message.ballot, BALLOT);
  if (message.type === "answer") {
    validate.argument("message.prepared", message.prepared, OPTIONAL_PREPARED);
  } else {
    const rule = message.phase === "prepare" ? VERDICT : ABSENT;
    validate.argument("message.verdict", message.verdict, rule);
  }
}

/** A request to all members, and the responses so far. */
interface Round {
  readonly phase: Phase;
  readonly ballot: number;
  readonly verdict?: Verdict;
  readonly answers: Map<string, Prepared | undefined>;
}

/**
 * One member of one transaction in three-phase commit. The members agree on a verdict without a
 * decision store, and do not wait for a crashed coordinator. The class does no I/O: after each
 * call, persist `state`, and then send the messages that the call has returned.
 */
export class ThreePhaseCommit {
  readonly #id: string;
  readonly #members: readonly string[];
  readonly #memberRule: Rule;
  readonly #quorum: "majority" | "reachable";
  #state: MemberState;
  #round: Round | undefined;
  #outgoing: OutgoingMessage[] = [];

  /** @throws {TransactionsError} `invalid-option`. */
  constructor(options: ThreePhaseCommitOptions) {
    const checked = validate.options("ThreePhaseCommit", options, RULES);
    const { id, members, state, quorum = "majority" } = checked;
    this.#id = id;
    this.#members = [...members];
    this.#memberRule = {
      expected: "one of members",
      accepts: (member) => this.#members.includes(member as string),
    };
    validate.argument("members", members, DISTINCT);
    validate.argument("id", id, this.#memberRule);
    this.#quorum = quorum;
    // A member that votes no can abort on its own, since a commit needs every vote.
    this.#state = { ...state, ballot: state.ballot ?? 0, ...(!state.vote && { verdict: "abort" }) };
  }

  /** The state to persist after each call. Its `verdict` is the result. */
  get state(): MemberState {
    return this.#state;
  }

  /** Requests the votes. Call it on the first member. */
  begin(): readonly OutgoingMessage[] {
    return this.#collect(() => this.#ask({ phase: "vote", ballot: 0 }));
  }

  /**
   * Handles a message from the member `from`.
   *
   * @throws {TransactionsError} `invalid-option` if the sender is not a member or the message is
   * malformed. The state is then unchanged.
   */
  receive(from: string, message: CommitMessage): readonly OutgoingMessage[] {
    validate.argument("from", from, this.#memberRule);
    validateMessage(message);
    return this.#collect(() => this.#receive(from, message));
  }

  /** Takes over as coordinator. Call it periodically while no verdict and no message arrives. */
  timeOut(): readonly OutgoingMessage[] {
    return this.#collect(() => {
      if (this.#state.verdict) return;
      const round = this.#round;
      // False if another member has started a higher ballot.
      const isOwn = round?.ballot === this.#state.ballot && round.phase !== "vote";
      if (this.#quorum === "reachable" && isOwn) this.#conclude(round);
      else this.#ask({ phase: "state", ballot: this.#nextBallot() });
    });
  }

  #collect(work: () => void): readonly OutgoingMessage[] {
    this.#outgoing = [];
    work();
    return this.#outgoing;
  }

  #send(to: string, message: CommitMessage): void {
    if (to === this.#id) this.#receive(to, message);
    else this.#outgoing.push({ to, message });
  }

  #ask(question: Omit<Round, "answers">): void {
    this.#round = { ...question, answers: new Map() };
    for (const member of this.#members) this.#send(member, { type: "question", ...question });
  }

  /** Returns a ballot above all that this member has seen, and that no other member can use. */
  #nextBallot(): number {
    const count = this.#members.length;
    return (Math.floor(this.#state.ballot / count) + 1) * count + this.#members.indexOf(this.#id);
  }

  #receive(from: string, message: CommitMessage): void {
    const { verdict } = this.#state;
    if (message.type === "decided") {
      this.#state = { ...this.#state, verdict: verdict ?? message.verdict };
    } else if (verdict) this.#send(from, { type: "decided", verdict });
    else if (message.type === "answer") this.#count(from, message);
    else if (message.ballot >= this.#state.ballot) this.#answer(from, message);
  }

  #answer(from: string, question: CommitMessage & { readonly type: "question" }): void {
    const { phase, ballot, verdict } = question;
    this.#state = { ...this.#state, ballot, ...(verdict && { prepared: { ballot, verdict } }) };
    const { prepared } = this.#state;
    this.#send(from, { type: "answer", phase, ballot, ...(prepared && { prepared }) });
  }

  #count(from: string, answer: CommitMessage & { readonly type: "answer" }): void {
    const round = this.#round;
    if (round?.ballot !== answer.ballot || round.phase !== answer.phase) return;
    round.answers.set(from, answer.prepared ?? undefined);
    const all = this.#members.length;
    const isMajority = this.#quorum === "majority" && round.phase !== "vote";
    if (round.answers.size === (isMajority ? Math.floor(all / 2) + 1 : all)) this.#conclude(round);
  }

  #conclude({ phase, ballot, verdict, answers }: Round): void {
    if (phase === "vote") return this.#ask({ phase: "prepare", ballot, verdict: "commit" });
    if (phase === "prepare") {
      for (const to of this.#members) this.#send(to, { type: "decided", verdict: verdict! });
      return;
    }
    // Only the verdict of the highest ballot can be final. Without one, no member has committed.
    const [latest] = [...answers.values()]
      .filter((prepared) => prepared !== undefined)
      .toSorted((one, other) => other.ballot - one.ballot);
    this.#ask({ phase: "prepare", ballot, verdict: latest?.verdict ?? "abort" });
  }
}
