import { integerBetween, pick, type Random, seededRandom } from "@quorate/runtime";
import { describe, expect, it } from "vitest";
import {
  type MemberState,
  type OutgoingMessage,
  ThreePhaseCommit,
  type ThreePhaseCommitOptions,
} from "../src/index.ts";

type Quorum = ThreePhaseCommitOptions["quorum"];

/** The members and the messages in flight between them. */
class World {
  readonly members: readonly string[];
  readonly live = new Map<string, ThreePhaseCommit>();
  readonly saved = new Map<string, MemberState>();
  readonly verdicts = new Map<string, MemberState["verdict"]>();
  readonly #quorum: Quorum;
  inFlight: (OutgoingMessage & { readonly from: string })[] = [];
  isCut = (_from: string, _to: string): boolean => false;

  constructor(votes: readonly boolean[], quorum?: Quorum) {
    this.members = votes.map((_, at) => `m${at}`);
    this.#quorum = quorum;
    votes.forEach((vote, at) => {
      this.saved.set(this.members[at]!, { vote, ballot: 0 });
      this.restart(this.members[at]!);
    });
    this.call("m0", (member) => member.begin());
  }

  call(id: string, act: (member: ThreePhaseCommit) => readonly OutgoingMessage[]): void {
    const member = this.live.get(id)!;
    const sent = act(member);
    this.saved.set(id, member.state);
    this.inFlight.push(...sent.map((each) => ({ ...each, from: id })));
    const { verdict } = member.state;
    if (!verdict) return;
    if ((this.verdicts.get(id) ?? verdict) !== verdict)
      throw new Error(`${id} has changed its verdict`);
    this.verdicts.set(id, verdict);
  }

  deliver(at: number): void {
    const [{ from, to, message }] = this.inFlight.splice(at, 1) as [(typeof this.inFlight)[0]];
    if (this.live.has(to) && !this.isCut(from, to)) this.call(to, (m) => m.receive(from, message));
  }

  /** Delivers all messages. Those that cross a partition are lost. */
  settle(): void {
    while (this.inFlight.length > 0) this.deliver(0);
  }

  restart(id: string): void {
    const options = { id, members: this.members, state: this.saved.get(id)! };
    this.live.set(id, new ThreePhaseCommit({ ...options, quorum: this.#quorum }));
    this.call(id, () => []); // A member that votes no starts with a verdict.
  }

  /** Also drops some of the member's messages in flight. */
  kill(id: string, random: Random): void {
    this.live.delete(id);
    this.inFlight = this.inFlight.filter(({ from }) => from !== id || random.next() < 0.5);
  }

  undecided(): readonly string[] {
    return [...this.live].filter(([, { state }]) => !state.verdict).map(([id]) => id);
  }

  outcome(): readonly MemberState["verdict"][] {
    return [...new Set(this.verdicts.values())];
  }
}

function disturb(world: World, id: string, random: Random): void {
  const group = new Set(world.members.filter(() => random.next() < 0.5));
  pick(random, [
    () => void (world.isCut = (from, to) => group.has(from) !== group.has(to)),
    () => void (world.isCut = () => false),
    () => world.kill(id, random),
    () => world.restart(id),
  ])();
}

/** Usually completes the vote without faults, so that the later phases are exercised. */
function castVotes(world: World, random: Random): void {
  const isVoting = () => world.inFlight.length > 0 && !world.saved.get("m0")!.prepared;
  while (isVoting() && random.next() < 0.99) world.deliver(0);
}

const anyVotes = (random: Random) =>
  Array.from({ length: integerBetween(random, 2, 6) }, () => random.next() < 0.95);

describe("three-phase commit", () => {
  it("commits if all members vote yes, and otherwise aborts", () => {
    for (const quorum of ["majority", "reachable"] as const) {
      for (const votes of [[true], [true, true, true], [true, false, true], [false, true]]) {
        const world = new World(votes, quorum);
        world.settle();
        while (world.undecided().length > 0) {
          world.call(world.undecided()[0]!, (member) => member.timeOut());
          world.settle();
        }
        expect(world.outcome()).toEqual([votes.every(Boolean) ? "commit" : "abort"]);
      }
    }
  });

  it("reachable: members agree despite crashes, if timeouts are accurate", () => {
    const kinds = new Set();
    for (let seed = 0; seed < 1_000; seed++) {
      const random = seededRandom(`crash ${seed}`);
      const votes = anyVotes(random);
      const world = new World(votes, "reachable");
      castVotes(world, random);
      while (world.undecided().length > 0 || world.inFlight.length > 0) {
        const isDying = world.live.size > 1 && random.next() < 0.1;
        if (isDying) world.kill(pick(random, [...world.live.keys()]), random);
        else if (world.inFlight.length > 0) {
          world.deliver(integerBetween(random, 0, world.inFlight.length - 1));
        } else world.call(pick(random, world.undecided()), (member) => member.timeOut());
      }
      expect(world.outcome(), `seed ${seed}`).toHaveLength(1);
      if (votes.includes(false)) expect(world.outcome()).toEqual(["abort"]);
      kinds.add(world.outcome()[0]);
    }
    expect(kinds.size).toBe(2);
  });

  it("reachable: members disagree if a partition is mistaken for a crash", () => {
    const world = new World([true, true, true], "reachable");
    while (!world.saved.get("m1")!.prepared) world.deliver(0);
    // m1 has pre-committed and m2 has not when the network is partitioned.
    world.inFlight = [];
    world.isCut = (from, to) => (from === "m1") !== (to === "m1");
    world.live.delete("m0");
    for (const id of ["m1", "m2"]) {
      while (!world.verdicts.has(id)) {
        world.call(id, (member) => member.timeOut());
        while (world.inFlight.length > 0) world.deliver(0);
      }
    }
    expect(Object.fromEntries(world.verdicts)).toEqual({ m1: "commit", m2: "abort" });
  });

  it("majority: members agree despite loss, duplication, delay, partitions and restarts", () => {
    const kinds = new Set();
    for (let seed = 0; seed < 1_000; seed++) {
      const random = seededRandom(`anything ${seed}`);
      const votes = anyVotes(random);
      const world = new World(votes);
      castVotes(world, random);
      // Seeds differ in how often members time out, and in message loss and delay.
      const impatience = random.next() * 0.3;
      const loss = random.next() * 0.3;
      const delay = random.next() * 5;
      for (let step = 0; step < 100; step++) {
        const id = pick(random, world.members);
        const reached = world.inFlight.filter(({ from, to }) => !world.isCut(from, to));
        const next = reached[Math.floor(reached.length * random.next() ** (1 / (1 + delay)))];
        if (random.next() < impatience && world.live.has(id)) {
          world.call(id, (member) => member.timeOut());
        } else if (random.next() < 0.1) disturb(world, id, random);
        else if (next) {
          if (random.next() < 0.1) world.inFlight.push(next);
          if (random.next() < loss) world.inFlight.splice(world.inFlight.indexOf(next), 1);
          else world.deliver(world.inFlight.indexOf(next));
        }
      }
      // Once the faults end, every member must reach a verdict.
      world.isCut = () => false;
      for (const id of world.members) world.restart(id);
      world.settle();
      while (world.undecided().length > 0) {
        world.call(pick(random, world.undecided()), (member) => member.timeOut());
        world.settle();
      }
      expect(world.outcome(), `seed ${seed}`).toHaveLength(1);
      if (votes.includes(false)) expect(world.outcome()).toEqual(["abort"]);
      kinds.add(world.outcome()[0]);
    }
    expect(kinds.size).toBe(2);
  });

  it("majority: the verdict prepared in the highest ballot wins", () => {
    const world = new World([true, true, true, true, true]);
    while (!world.saved.get("m0")!.prepared) world.deliver(0);
    const terminate = (id: string, within: readonly string[]) => {
      world.inFlight = [];
      world.isCut = (from, to) => !within.includes(from) || !within.includes(to);
      world.call(id, (member) => member.timeOut());
      while (!world.verdicts.has(id)) world.deliver(0);
    };
    terminate("m1", ["m1", "m2", "m3"]); // None of them knows that m0 has pre-committed.
    terminate("m4", ["m0", "m3", "m4"]);
    expect(Object.fromEntries(world.verdicts)).toEqual({ m1: "abort", m4: "abort" });
  });

  const options = { id: "a", members: ["a", "b", "c"], state: { vote: true } };
  const invalid = expect.objectContaining({ code: "invalid-option" });

  it.for([
    { id: "d" },
    { members: ["a", "b", "b"] },
    { members: "abc" },
    { state: { vote: "false" } },
    { state: { vote: true, balot: 3 } },
    { state: { vote: true, prepared: {} } },
    { quorum: "all" },
  ])("rejects the options %j", (bad) => {
    expect(() => new ThreePhaseCommit({ ...options, ...bad } as never)).toThrow(invalid);
  });

  it.for([
    ["d", { type: "answer", phase: "vote", ballot: 0 }],
    ["b", null],
    ["b", { type: "commit" }],
    ["b", { type: "decided", verdict: "yes" }],
    ["b", { type: "question", phase: "prepare", ballot: 1 }],
    ["b", { type: "question", phase: "state", ballot: "1" }],
    ["b", { type: "answer", phase: "state", ballot: 1, prepared: { ballot: 1 } }],
  ] as const)("rejects from %s the message %j", ([from, message]) => {
    const member = new ThreePhaseCommit(options);
    expect(() => member.receive(from, message as never)).toThrow(invalid);
    expect(member.state).toEqual({ vote: true, ballot: 0 });
  });

  it("never changes a verdict", () => {
    const member = new ThreePhaseCommit({ ...options, state: { vote: false } });
    member.receive("b", { type: "decided", verdict: "commit" });
    expect(member.state.verdict).toBe("abort");
  });

  it("majority: a minority reaches no verdict", () => {
    const world = new World([true, true, true]);
    world.live.delete("m1");
    world.live.delete("m2");
    for (let time = 0; time < 10; time++) {
      world.call("m0", (member) => member.timeOut());
      world.settle();
    }
    expect(world.outcome()).toEqual([]);
  });
});
