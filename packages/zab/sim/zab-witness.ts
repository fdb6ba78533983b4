import type { Members } from "@quorate/replication/internal";
import type { Witness } from "@quorate/test-kit/explorer";
import type { Write } from "../src/core/history.ts";
import type { Recency } from "../src/core/message.ts";
import type { ZabCore } from "../src/core/zab-core.ts";
import type { ZabFact } from "./zab-proof.ts";

/** Reports what one node does to a `ZabProof`. */
export class ZabWitness implements Witness {
  readonly #report: (fact: ZabFact) => void;
  #core!: ZabCore;
  #onDisk!: Recency & { readonly acceptedEpoch: number };
  #commitIndex = 0;
  /** The state before the current input. Cleared afterwards, so that equal nodes compare equal. */
  #earlier: (Recency & { readonly isLeader: boolean; readonly members: Members }) | undefined;

  constructor(report: (fact: ZabFact) => void) {
    this.#report = report;
  }

  before(core: ZabCore): void {
    const { history, voters } = core.server;
    const { acceptedEpoch, currentEpoch, last } = history;
    this.#earlier = {
      isLeader: core.role === "leader",
      members: voters.members,
      currentEpoch,
      last,
    };
    if (core === this.#core) return;
    this.#core = core;
    this.#onDisk = { acceptedEpoch, currentEpoch, last };
    this.#commitIndex = 0;
  }

  after(core: ZabCore, { messages, write }: ReturnType<ZabCore["ready"]>): void {
    const { id: by, term: epoch, commitIndex } = core.server;
    const { isLeader, members, ...history } = this.#earlier!;
    this.#earlier = undefined;
    for (const { to, message } of messages) {
      const isPromise = message.type === "ack-epoch" && message.isPromise;
      if (isPromise) this.#report({ kind: "promised", by, epoch: message.epoch, to });
    }
    if (!isLeader && core.role === "leader") {
      this.#report({ kind: "elected", by, epoch, members, ...history });
    }
    let previousEpoch = write?.after.term ?? 0;
    for (const [offset, { term, record }] of [...(write?.entries ?? [])].entries()) {
      const at = { index: write!.after.index + 1 + offset, term };
      this.#report({ kind: "appended", by, epoch, at, previousEpoch, bytes: record.join() });
      previousEpoch = term;
    }
    if (commitIndex === this.#commitIndex) return;
    this.#commitIndex = commitIndex;
    const at = core.server.zxidAt(commitIndex);
    this.#report({ kind: "committed", by, epoch, at, members: isLeader ? members : undefined });
  }

  stored({ acceptedEpoch, after, entries, currentEpoch }: Write): void {
    const by = this.#core.server.id;
    const { acceptedEpoch: earlierEpoch, ...history } = this.#onDisk;
    if (acceptedEpoch !== earlierEpoch) {
      this.#report({ kind: "accepted", by, epoch: acceptedEpoch, ...history });
    }
    const last = {
      index: after.index + entries.length,
      term: [...entries].at(-1)?.term ?? after.term,
    };
    this.#onDisk = { acceptedEpoch, currentEpoch, last };
    if (currentEpoch !== acceptedEpoch) return;
    this.#report({ kind: "synchronized", by, epoch: currentEpoch, last });
  }
}
