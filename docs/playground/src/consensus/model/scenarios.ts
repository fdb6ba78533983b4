import type { Script } from "./script.ts";

export interface Scenario {
  /** Appears in links. */
  readonly id: string;
  readonly title: string;
  /** Any seed reaches the outcome. With this one, few rivals have to be silenced. */
  readonly seed: number;
  play(script: Script): void;
}

type Scenarios = readonly [Scenario, ...Scenario[]];

export const RAFT_SCENARIOS: Scenarios = [
  { id: "free", title: "Free play", seed: 9, play: freePlay },
  { id: "election", title: "An election", seed: 9, play: raftElection },
  { id: "minority", title: "A leader in a minority", seed: 21, play: minority },
  { id: "figure8", title: "Figure 8: a majority is not enough", seed: 538, play: figure8Lost },
  { id: "figure8e", title: "Figure 8: the other ending", seed: 538, play: figure8Committed },
];

export const PAXOS_SCENARIOS: Scenarios = [
  { id: "free", title: "Free play", seed: 9, play: freePlay },
  { id: "election", title: "The two phases", seed: 9, play: paxosPhases },
  { id: "minority", title: "A leader in a minority", seed: 21, play: minority },
  { id: "adopt", title: "Adopting an earlier value", seed: 21, play: adoption },
];

export const ZAB_SCENARIOS: Scenarios = [
  { id: "free", title: "Free play", seed: 1, play: freePlay },
  { id: "election", title: "The four phases", seed: 1, play: zabPhases },
  { id: "minority", title: "A leader in a minority", seed: 1, play: minority },
];

function startWithLeader(script: Script, ...values: readonly string[]): void {
  script.promote("A");
  for (const value of values) script.do({ type: "write", node: "A", value });
  script.converge();
  script.settle();
}

function freePlay(script: Script): void {
  startWithLeader(script, "x", "y");
  script.do({ type: "write", node: "A", value: "z" });
  script.say(
    "A is the leader, and is sending “z” to the others. Press Step or Play. Then crash A, and see which values survive.",
  );
}

function raftElection(script: Script): void {
  script.say(
    "There is no leader yet. Here, as in the paper, each node waits for a random time, 300 to 600 ms, so that one usually acts first. In a real Quorate cluster, new nodes take turns without this wait.",
  );
  script.promote("A", "pre-candidate");
  script.say(
    "In the paper, A would start a new term immediately. Quorate first holds a pre-vote, which changes no state, so that a node that cannot win disturbs no leader.",
  );
  script.promote("A", "candidate");
  script.say(
    "This is the real election. Each node has one vote per term, and a candidate needs three of the five, so a term has at most one leader.",
  );
  script.promote("A");
  script.say(
    "A new leader appends a no-op, an entry without a value. Committing it also commits everything before it.",
  );
  script.converge();
  script.say("A leads, and its no-op is committed on every node. Crash A to see another election.");
}

function paxosPhases(script: Script): void {
  script.say(
    "There is no leader yet. The first node to time out holds a pre-vote. Quorate adds this step to Paxos, so that a node that cannot win disturbs no leader.",
  );
  script.promote("A", "candidate");
  script.say(
    "Phase 1. A picks a ballot, which is a round number and its own name. It asks the others to promise to reject lower ballots, and to report the values that they have accepted.",
  );
  script.promote("A");
  script.say(
    "Phase 2. The promises cover all slots of the log, so from here on each value needs only one round trip: accept, and accepted.",
  );
  script.settle();
  script.do({ type: "write", node: "A", value: "x" });
  script.converge();
  script.say(
    "“x” is decided (chosen), because a majority accepted it in one ballot. Write another value.",
  );
}

function zabPhases(script: Script): void {
  const { cluster } = script;
  startWithLeader(script, "x");
  script.say("A is the leader. It will send “y” only to D, and then crash.");
  script.do({ type: "write", node: "A", value: "y" });
  script.until(
    () => script.has("D", "y"),
    ({ to }) => to !== "D",
  );
  script.do({ type: "crash", node: "A" });
  script.until(() => cluster.inFlight.some(({ label }) => label.topic === "election"));
  script.say(
    "Election. The nodes tell each other where their histories end, and each votes for the most recent one that it hears of.",
  );
  script.until(() => cluster.state("D").term > 1);
  script.say(
    "Discovery. D has won, and asks the others to promise that they will reject earlier epochs.",
  );
  script.promote("D");
  script.say(
    "Synchronization. D sends “y” to the others, and proposes no write until a majority has its whole history. That commits “y” without an entry of the new epoch.",
  );
  script.converge();
  script.say("Broadcast. From here on, each write needs one round trip. A client writes “z”.");
  script.do({ type: "write", node: "D", value: "z" });
  script.converge();
  script.say("“z” is committed, after everything that the earlier leader got through.");
}

function minority(script: Script): void {
  // The first of the majority to time out.
  const successor = "C";
  const { cluster } = script;
  const { term, committed } = cluster.protocol.words;
  startWithLeader(script, "x");
  script.say(
    "A is the leader. The network is about to separate A and B from the other three, and a client will write “old” to A.",
  );
  script.do({ type: "split", nodes: ["A", "B"] }, { type: "write", node: "A", value: "old" });
  script.until(() => script.has("B", "old"));
  script.say(
    `Two of five nodes are no majority, so “old” is not ${committed}. In the basic algorithm, A would keep leading. In Quorate it steps down when it hears from no majority, which is called check-quorum.`,
  );
  script.promote(successor);
  script.say(
    `C, D and E are a majority, and ${successor} leads in a higher ${term}. A client writes “new” to ${successor}.`,
  );
  script.do({ type: "write", node: successor, value: "new" });
  script.until(() => {
    const { committed: count, log } = cluster.state(successor);
    return !cluster.leads("A") && log[count - 1]?.value === "new";
  });
  script.say(`“new” is ${committed}, and A has stepped down. Next, the network heals.`);
  script.do({ type: "heal-all" });
  script.converge();
  script.say(
    `All logs agree. “old” was overwritten, which is safe: it was never ${committed}, so no client was told that it had succeeded.`,
  );
}

/** Parts (a) to (c) of figure 8 in the Raft paper. */
function figure8(script: Script): void {
  const { cluster } = script;
  startWithLeader(script);
  script.say(
    "Figure 8 of the Raft paper shows an entry that is on a majority and can still be lost. A to E are its S1 to S5. (a) A stores “x”, which reaches only B.",
  );
  script.do({ type: "split", nodes: ["A", "B"] }, { type: "write", node: "A", value: "x" });
  script.settle();
  script.say(
    "(b) A crashes, and C and D elect E. In the paper, E stores a client’s value as entry 2. Here that entry is the no-op of a new leader. E crashes before it reaches another node.",
  );
  script.do({ type: "crash", node: "A" });
  script.promote("E");
  script.drop(({ from }) => from === "E");
  script.do({ type: "crash", node: "E" });
  script.say(
    "(c) A restarts. The network will drop its rivals’ requests until A has been elected again.",
  );
  script.do({ type: "heal-all" }, { type: "restart", node: "A" });
  script.promote("A");
  script.say(
    "A leads again, and copies “x” to C. Its own no-op follows in a separate message, because the playground sends one entry at a time.",
  );
  script.do({ type: "cut", node: "A", peer: "D" });
  script.until(() => script.has("C", "x"));
  script.until(() => !cluster.inFlight.some(({ from }) => from === "C"));
}

const ON_A_MAJORITY =
  "A knows that “x” is on three of five nodes, and still does not commit it: a leader counts replicas only for entries of its own term.";

function figure8Lost(script: Script): void {
  figure8(script);
  script.say(
    `${ON_A_MAJORITY} (d) shows why. A crashes before its no-op reaches C, and E restarts.`,
  );
  script.drop(({ from }) => from === "A");
  script.do({ type: "crash", node: "A" }, { type: "restart", node: "E" });
  script.promote("E");
  script.say(
    "C and D voted for E, because its log ends in a later term than theirs. E now makes every log match its own.",
  );
  script.do({ type: "heal-all" }, { type: "restart", node: "A" });
  script.converge();
  script.say(
    "“x” is gone from every log, although a majority had stored it. Had A committed it in (c), a confirmed write would have been lost.",
  );
}

function figure8Committed(script: Script): void {
  const { cluster } = script;
  figure8(script);
  script.skip();
  script.say(
    `This continues after part (c). ${ON_A_MAJORITY} (e) This time, A’s no-op reaches C before A crashes.`,
  );
  script.until(() => cluster.state("A").committed >= 2);
  script.say(
    "Committing the no-op also committed “x”. A crashes and E restarts, and first has to learn the current term.",
  );
  script.do({ type: "crash", node: "A" }, { type: "restart", node: "E" });
  script.favor("E", () => cluster.state("E").term === cluster.state("C").term);
  script.say(
    "E will ask again. B and C will refuse, because E’s log ends in an older term than theirs.",
  );
  script.promote("E", "pre-candidate");
  script.do({ type: "step" });
  script.say("E cannot win. Every majority includes B or C, so only a node that has “x” can lead.");
  script.converge();
  script.say("“x” survives, and E’s entry was overwritten instead.");
}

function adoption(script: Script): void {
  startWithLeader(script);
  script.say("A is the leader. It proposes “x” for slot 1, and reaches only B and C.");
  script.do({ type: "split", nodes: ["A", "B", "C"] }, { type: "write", node: "A", value: "x" });
  script.until(() => script.has("C", "x"));
  script.say(
    "A majority has accepted “x”, so it is decided, but no node knows that yet. A and C crash. Of the remaining nodes, only B has seen “x”.",
  );
  script.do({ type: "crash", node: "A" }, { type: "crash", node: "C" }, { type: "heal-all" });
  script.promote("E", "candidate");
  script.say(
    "E wants to write “y”, and starts phase 1. Any two majorities share a node, so at least one promise must report “x”.",
  );
  script.promote("E");
  script.say(
    "E cannot tell whether “x” was decided, so it must adopt “x” for slot 1, under its own ballot. Its own value has to take the next slot.",
  );
  script.do({ type: "write", node: "E", value: "y" });
  script.converge();
  script.say(
    "Slot 1 holds “x” and slot 2 holds “y”. A decided value never changes, even if its proposer dies.",
  );
}
