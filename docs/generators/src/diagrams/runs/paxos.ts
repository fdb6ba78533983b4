import assert from "node:assert/strict";
import { newIdentity, SynodCore } from "@quorate/paxos/internal";
import { formatBallot, majorityQuorums, type Message } from "@quorate/paxos";
import { seededRandom } from "@quorate/runtime";
import { type Envelope, exchange } from "../core-network.ts";
import { Sequence } from "../sequence.ts";

const NODES = ["A", "B", "C"] as const;

type Cores = Readonly<Record<string, SynodCore<string>>>;

export function paxosPhases(): string {
  const sequence = new Sequence(NODES);
  const cores = startCores();
  sequence.heading("A proposes tea");
  cores.A.propose("tea");
  run(cores, sequence, () => false);
  for (const id of NODES) assert.equal(cores[id].chosen?.value, "tea");
  return sequence.draw("The two phases of Paxos");
}

export function paxosAdoption(): string {
  const sequence = new Sequence(NODES);
  const cores = startCores();
  sequence.heading("A proposes tea");
  cores.A.propose("tea");
  run(
    cores,
    sequence,
    ({ to, message }) => message.type === "accepted" || (message.type === "accept" && to === "C"),
  );
  const accepted = NODES.map((id) => cores[id].acceptor?.state.accepted?.value);
  assert.deepEqual(accepted, ["tea", "tea", undefined]);
  assert(NODES.every((id) => cores[id].chosen === undefined));
  sequence.note("A", "crashes", "red");

  sequence.heading("C proposes soup");
  cores.C.propose("soup");
  run(cores, sequence, ({ to }) => to === "A");
  assert.deepEqual([cores.B.chosen, cores.C.chosen], [{ value: "tea" }, { value: "tea" }]);
  return sequence.draw("A Paxos proposer adopts the value of a crashed one");
}

function startCores(): Record<(typeof NODES)[number], SynodCore<string>> {
  const quorums = majorityQuorums(NODES);
  const options = { quorums, retransmitMs: 100, minBackoffMs: 10, maxBackoffMs: 100 };
  const start = (id: string): SynodCore<string> => {
    const random = seededRandom(id);
    return new SynodCore<string>(options, newIdentity(id, true, random), undefined, random);
  };
  return { A: start("A"), B: start("B"), C: start("C") };
}

/** Delivers and records all messages, and notes when a proposer completes a phase. */
function run(
  cores: Cores,
  sequence: Sequence,
  isLost: (envelope: Envelope<Message<string>>) => boolean,
): void {
  exchange<Message<string>>(cores, (envelope, arrive) => {
    const { from, to, message } = envelope;
    sequence.message(from, to, labelOf(message), isLost(envelope));
    if (isLost(envelope)) return;
    const core = cores[to]!;
    const before = core.proposer.phase;
    arrive();
    if (core.proposer.phase === before) return;
    if (core.chosen) sequence.note(to, `2 of 3 accepted:\n${core.chosen.value} is chosen`, "green");
    else sequence.note(to, "2 of 3 promised");
  });
}

function labelOf(message: Message<string>): string {
  switch (message.type) {
    case "prepare":
      return `prepare ${formatBallot(message.ballot)}`;
    case "promise": {
      const { accepted } = message;
      if (!accepted) return "promise, no value";
      return `promise, ${accepted.value} in ${formatBallot(accepted.ballot)}`;
    }
    case "accept":
      return `accept ${message.proposal.value} in ${formatBallot(message.proposal.ballot)}`;
    case "chosen":
      return `chosen: ${message.value}`;
    default:
      return message.type;
  }
}
