import {
  type HardState,
  type Message,
  RaftCore,
  RaftLog,
  type Write,
} from "@quorate/raft/internal";
import { LOG_START } from "@quorate/replication/internal";
import { explainRaftPromotion, explainRaftReceipt, labelRaftMessage } from "./raft-narration.ts";
import { CORE_OPTIONS, flushCore, type Protocol, stateOf } from "./replica.ts";

/** The core of `@quorate/raft`, on a disk in memory. */
export const RAFT: Protocol<Message> = {
  words: { name: "Raft", term: "term", entry: "entry", committed: "committed" },
  label: labelRaftMessage,
  explainReceipt: explainRaftReceipt,
  explainPromotion: explainRaftPromotion,
  install(id) {
    let hardState: HardState = { term: 0, votedFor: undefined };
    const stored = new RaftLog();
    return (random) => {
      // One entry per message, so that a reader can drop each entry. Figure 8 depends on that.
      const options = { ...CORE_OPTIONS, id, maxAppendBytes: 1 };
      const log = new RaftLog(LOG_START, stored.slice(1));
      const core = new RaftCore(options, { hardState, snapshot: LOG_START, log }, random);
      return {
        core,
        state: () => ({ ...stateOf(id, core), votedFor: core.server.votedFor }),
        flush: () =>
          flushCore<Message, Write>(core, (write) => {
            hardState = write.hardState ?? hardState;
            if (write.entries.length > 0) stored.truncateAfter(write.firstIndex - 1);
            for (const entry of write.entries) stored.append(entry);
          }),
      };
    };
  },
};
