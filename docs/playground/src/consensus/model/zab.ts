import { ConfiguredLog, LOG_START } from "@quorate/replication/internal";
import { ZabCore, type ZabMessage as Message } from "@quorate/zab/internal";
import { CORE_OPTIONS, flushCore, type Protocol, stateOf } from "./replica.ts";
import { explainZabPromotion, explainZabReceipt, labelZabMessage } from "./zab-narration.ts";

type Write = NonNullable<ReturnType<ZabCore["ready"]>["write"]>;

/** The core of `@quorate/zab`, on a disk in memory. */
export const ZAB: Protocol<Message> = {
  words: { name: "Zab", term: "epoch", entry: "entry", committed: "committed" },
  label: labelZabMessage,
  explainReceipt: explainZabReceipt,
  explainPromotion: explainZabPromotion,
  install(id) {
    let epochs = { acceptedEpoch: 0, currentEpoch: 0 };
    const stored = new ConfiguredLog();
    const store = ({ acceptedEpoch, after, entries, currentEpoch }: Write): void => {
      epochs = { acceptedEpoch, currentEpoch };
      stored.truncateAfter(after.index);
      for (const entry of entries) stored.append(entry);
    };
    return (random) => {
      const options = { ...CORE_OPTIONS, id, maxAppendBytes: 1, maxLogBytesInMemory: Infinity };
      const log = new ConfiguredLog(LOG_START, stored.slice(1));
      const core = new ZabCore(options, { ...epochs, snapshot: LOG_START, log }, random);
      return { core, state: () => stateOf(id, core), flush: () => flushCore(core, store) };
    };
  },
};
