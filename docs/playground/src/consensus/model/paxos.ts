import { type Ballot, formatBallot } from "@quorate/paxos";
import { higherBallot, NO_BALLOT, type Write } from "@quorate/paxos/internal";
import {
  type AcceptedSlot,
  LogCore,
  type LogMessage,
  type LogRecord,
  type RecoveredLog,
  SlotLog,
} from "@quorate/paxos/log/internal";
import {
  explainPaxosPromotion,
  explainPaxosReceipt,
  labelPaxosMessage,
} from "./paxos-narration.ts";
import { shownSlot, WINDOW } from "./paxos-slots.ts";
import {
  CORE_OPTIONS,
  flushCore,
  type NodeId,
  NODES,
  type NodeState,
  type Protocol,
  valueOf,
} from "./replica.ts";

const STORAGE_ID = 1;

/** The Multi-Paxos core of `@quorate/paxos/log`, on a disk in memory. */
export const PAXOS: Protocol<LogMessage> = {
  words: { name: "Paxos", term: "ballot", entry: "slot", committed: "decided" },
  label: labelPaxosMessage,
  explainReceipt: explainPaxosReceipt,
  explainPromotion: explainPaxosPromotion,
  install(id) {
    const disk = new Disk();
    let incarnation = STORAGE_ID;
    return (random) => {
      const identity = { node: id, storageId: STORAGE_ID, incarnation: ++incarnation, votes: true };
      const options = { ...CORE_OPTIONS, id, window: WINDOW };
      const core = new LogCore(options, identity, disk.recovered(), random);
      return {
        core,
        state: () => stateOf(id, core),
        flush: () =>
          flushCore<LogMessage, Write<LogRecord>>(core, ({ records }) => {
            for (const record of records) disk.store(record);
          }),
      };
    };
  },
};

class Disk {
  #promised: Ballot = NO_BALLOT;
  #contestedRound: number | undefined;
  #decided = WINDOW;
  readonly #accepted = new Map<number, AcceptedSlot>();

  store(record: LogRecord): void {
    this.#decided = Math.max(this.#decided, record.decided);
    if (record.kind === "state") {
      this.#promised = record.promised;
      this.#contestedRound = record.contestedRound;
      return;
    }
    const { ballot, first, entries } = record;
    this.#promised = higherBallot(this.#promised, ballot);
    for (const [at, entry] of [...entries].entries()) {
      this.#accepted.set(first + at, { slot: first + at, ballot, entry });
    }
  }

  recovered(): RecoveredLog {
    const snapshot = { index: WINDOW, term: 0 };
    return {
      promised: this.#promised,
      contestedRound: this.#contestedRound,
      decided: this.#decided,
      configurations: [
        { index: 1, voters: NODES.map((node) => ({ node, storageId: STORAGE_ID })) },
      ],
      snapshot,
      log: new SlotLog(snapshot, [...this.#accepted.values()]),
    };
  }
}

function stateOf(id: NodeId, { role, server: { acceptor } }: LogCore): NodeState {
  const { log, promised, decided } = acceptor;
  return {
    id,
    role: role === "canvasser" ? "pre-candidate" : role,
    term: promised.round,
    termLabel: formatBallot(promised),
    log: Array.from({ length: shownSlot(log.lastIndex) }, (_, at) => {
      const entry = log.entryAt(log.firstIndex + at);
      const ballot = log.ballotAt(log.firstIndex + at);
      if (!entry || !ballot) return undefined;
      return { value: valueOf(entry), term: ballot.round, termLabel: formatBallot(ballot) };
    }),
    committed: shownSlot(decided),
  };
}
