import {
  bytes,
  type Envelope as AnyEnvelope,
  ScriptedCluster,
  textOf,
} from "@quorate/test-kit/explorer";
import type { CoreOptions } from "../src/core/core-options.ts";
import { createEntry } from "@quorate/replication/internal";
import type { Message } from "../src/core/message.ts";
import type { RaftCore } from "../src/core/raft-core.ts";
import { exploredRaft } from "./explored-raft.ts";
import type { RaftDisk } from "./raft-disk.ts";

export type Envelope = AnyEnvelope<Message>;

interface Contents {
  readonly term: number;
  readonly votedFor?: string;
  readonly log: readonly (readonly [term: number, text: string])[];
}

/** The explorer's cluster with Raft's types. The first `initial` nodes are the initial voters. */
export class CoreCluster extends ScriptedCluster<Message, RaftCore, RaftDisk> {
  constructor(size: number, options: Partial<CoreOptions> = {}, seed = "test", initial = size) {
    super(exploredRaft, size, options, seed, initial);
  }

  /** Raft's proof assumes that no disk is lost. */
  override wipe(id: string): void {
    this.allowForgery();
    super.wipe(id);
  }

  /** Restarts a node from a disk with the given contents. */
  install(id: string, { term, votedFor, log }: Contents): void {
    this.wipe(id);
    this.disk(id).hardState = { term, votedFor };
    this.disk(id).log.put(
      1,
      log.map(([of, text]) => createEntry(of, "command", bytes(text))),
    );
    this.boot(id);
  }

  /** A node's log, with each entry as "term:text". */
  logOf(id: string): string[] {
    const entries = this.core(id).server.log.slice(1);
    return [...entries].map(
      (entry) => `${entry.term}:${entry.kind === "noop" ? "-" : textOf(entry)}`,
    );
  }
}
