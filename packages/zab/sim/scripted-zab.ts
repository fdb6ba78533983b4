import { type Envelope as AnyEnvelope, ScriptedCluster, textOf } from "@quorate/test-kit/explorer";
import type { Message } from "../src/core/message.ts";
import type { CoreOptions } from "../src/core/peer.ts";
import type { ZabCore } from "../src/core/zab-core.ts";
import { exploredZab } from "./explored-zab.ts";
import type { ZabDisk } from "./zab-disk.ts";

export type Envelope = AnyEnvelope<Message>;

/** The explorer's cluster with Zab's types. The first `initial` nodes are the initial voters. */
export class CoreCluster extends ScriptedCluster<Message, ZabCore, ZabDisk> {
  constructor(size: number, options: Partial<CoreOptions> = {}, seed = "test", initial = size) {
    super(exploredZab, size, options, seed, initial);
  }

  /** A node's log, with each transaction as "epoch:text". */
  historyOf(id: string): string[] {
    return Array.from(this.core(id).server.log.slice(1)).map(
      (entry) => `${entry.term}:${textOf(entry)}`,
    );
  }
}
