import { payloadOf } from "@quorate/replication/internal";
import { type InForce, isSame, type Membership } from "@quorate/test-kit/explorer";
import type { Voter } from "../src/log/core/configuration.ts";
import type { LogCore } from "../src/log/core/log-core.ts";

interface Decided {
  readonly index: number;
  /** The round in which it was first proposed. */
  readonly round: number;
  /** The first slot in which it is in force. */
  readonly from: number;
  readonly voters: readonly Voter[];
  readonly learners: readonly string[];
}

/** Derives each slot's members from the decided entries: a configuration applies α slots later. */
export class WindowMembership implements Membership {
  readonly #window: number;
  readonly #decided: Decided[];
  /** The last result for each core, which lasts until it decides another slot. */
  readonly #results = new Map<LogCore, { readonly decided: number; readonly inForce: InForce }>();
  #decidedUpTo = 0;

  constructor(voters: readonly string[], window: number) {
    this.#window = window;
    this.#decided = [
      {
        index: 0,
        round: 0,
        from: 0,
        voters: voters.map((node) => ({ node, storageId: undefined })),
        learners: [],
      },
    ];
  }

  inForceAt(core: LogCore, ready: ReturnType<LogCore["ready"]>): InForce {
    const { decided, configurations } = core.server.acceptor;
    const earlier = this.#results.get(core);
    if (earlier?.decided === decided) return earlier.inForce;
    this.#learn(core, ready);
    for (const slot of [decided + 1, decided + this.#window]) {
      if (isSame(configurations.at(slot).voters, this.#at(slot).voters)) continue;
      throw new Error(
        `${core.server.id} does not use the voters that were decided for slot ${slot}`,
      );
    }
    const known = this.#decided.filter(({ index }) => index <= decided);
    // Otherwise the new voters could elect it in a round that has had a leader.
    if (core.server.term < known.at(-1)!.round)
      throw new Error(`${core.server.id} has passed a configuration of a later round than its own`);
    const current = this.#at(decided + 1);
    const inForce = {
      index: known.at(-1)!.index,
      majorities: [namesOf(current)],
      // A new leader can decide its own removal before it is established.
      electable: known.flatMap(namesOf),
      learners: current.learners,
      isChanging: current !== known.at(-1),
    };
    this.#results.set(core, { decided, inForce });
    return inForce;
  }

  #at(slot: number): Decided {
    return this.#decided.findLast(({ from }) => from <= slot)!;
  }

  #learn({ server: { id, acceptor } }: LogCore, ready: ReturnType<LogCore["ready"]>): void {
    while (this.#decidedUpTo < acceptor.decided) {
      const index = ++this.#decidedUpTo;
      const entry =
        acceptor.log.entryAt(index) ?? [...ready.committed][index - ready.firstCommittedIndex];
      if (!entry) throw new Error(`${id} decides the empty slot ${index}`);
      if (entry.kind !== "configuration") continue;
      const listed = JSON.parse(Buffer.from(payloadOf(entry)).toString()) as {
        node: string;
        birth?: number;
        learners?: string[];
      }[];
      const voters = listed.map(({ node, birth }) => ({ node, storageId: birth }));
      this.#decided.push({
        index,
        round: entry.term,
        from: index + this.#window,
        voters,
        learners: listed[0]!.learners ?? [],
      });
    }
  }
}

function namesOf({ voters }: Decided): string[] {
  return voters.map(({ node }) => node);
}
