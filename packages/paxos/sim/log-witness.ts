import { type Entries, type Entry, payloadOf } from "@quorate/replication/internal";
import type { Witness } from "@quorate/test-kit/explorer";
import type { Ballot } from "../src/index.ts";
import type { Write } from "../src/core/persistence.ts";
import { decodeMembership } from "../src/log/core/configuration.ts";
import type { LogCore } from "../src/log/core/log-core.ts";
import type { LogRecord } from "../src/log/core/log-record.ts";
import type { Acceptor, LogFact, Value } from "./log-proof.ts";

/** Reports one node's promises, proposals, votes and decisions to a `LogProof`. */
export class LogWitness implements Witness {
  readonly #report: (fact: LogFact) => void;
  #core: LogCore | undefined;
  #by!: Acceptor;
  /** The decided slots up to this one were reported since the node started. */
  #decided = 0;

  constructor(report: (fact: LogFact) => void) {
    this.#report = report;
  }

  before(core: LogCore): void {
    if (core === this.#core) return;
    const { id, storageIdentity, acceptor } = core.server;
    this.#core = core;
    this.#by = { node: id, ...storageIdentity };
    this.#decided = 0;
    this.#report({ kind: "promised", by: this.#by, ballot: acceptor.promised });
  }

  after(core: LogCore, { messages, write }: ReturnType<LogCore["ready"]>): void {
    for (const record of write?.records ?? []) {
      if (record.kind === "accepted") this.#reportEntries("accepted", record);
    }
    for (const { message } of messages) {
      // The receiver may compact a decided slot, and could then never complete its promise.
      if (message.type === "prepare" && core.leadership && message.from <= this.#decided) {
        throw new Error(`${this.#by.node} requests a promise for the decided slot ${message.from}`);
      }
      if (message.type === "accept") this.#reportEntries("sent", message);
      if (message.type === "promise")
        this.#report({ kind: "reported", by: this.#by, ballot: message.ballot });
    }
    const { log, decided } = core.server.acceptor;
    for (let slot = Math.max(this.#decided + 1, log.base.index); slot <= decided; slot++) {
      this.#report({ kind: "decided", by: this.#by, slot, term: log.termAt(slot)! });
    }
    this.#decided = decided;
  }

  stored({ records }: Write<LogRecord>): void {
    for (const record of records) {
      if (record.kind === "accepted") this.#reportEntries("stored", record);
      else this.#report({ kind: "promised", by: this.#by, ballot: record.promised });
    }
  }

  #reportEntries(
    kind: "sent" | "accepted" | "stored",
    run: { readonly ballot: Ballot; readonly first: number; readonly entries: Entries },
  ): void {
    for (const [at, entry] of [...run.entries].entries()) {
      this.#report({
        kind,
        by: this.#by,
        ballot: run.ballot,
        value: valueOf(run.first + at, entry),
      });
    }
  }
}

/** All nodes share an entry's object, and report it several times each. */
const values = new WeakMap<Entry, Value>();

function valueOf(slot: number, entry: Entry): Value {
  const known = values.get(entry);
  if (known?.slot === slot) return known;
  const isConfiguration = entry.kind === "configuration";
  const voters = isConfiguration ? decodeMembership(payloadOf(entry)).voters : undefined;
  const value = { slot, term: entry.term, bytes: entry.record.join(), voters };
  values.set(entry, value);
  return value;
}
