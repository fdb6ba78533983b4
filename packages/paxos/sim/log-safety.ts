import { type Ballot, isSameBallot } from "../src/index.ts";
import { type LogCoreCluster, textOf } from "../test/log-core-cluster.ts";
import { LogProof } from "./log-proof.ts";
import { LogWitness } from "./log-witness.ts";

/**
 * Checks the log's invariants after every step. Each slot has one entry forever, and a slot and
 * term identify one entry. The leader of the highest ballot proposes only the decided entry in a
 * decided slot. Reads are not stale, and dropped commands are never applied. It also subjects every
 * input to a `LogProof`.
 */
export class LogSafety {
  /** Commands that expired in a leader's queue. */
  readonly expired = new Set<string>();
  readonly #cluster: LogCoreCluster;
  /** The leader of each round. */
  readonly #leaders = new Map<number, string>();
  /** The ballot that was promised to a candidate, by storage ID and round. */
  readonly #promises = new Map<string, Ballot>();
  readonly #chosen = new Map<number, string>();
  readonly #byTerm = new Map<string, string>();
  /** For each read, the highest slot decided on any node when the read started. */
  readonly #readFloors = new Map<number, number>();
  /** The highest round in which any node has proposed. */
  #highestRound = 0;
  #decided = 0;
  #reads = 0;
  #checkedMessages = 0;

  constructor(cluster: LogCoreCluster, window: number) {
    this.#cluster = cluster;
    const proof = new LogProof(cluster.initial, window);
    for (const id of cluster.voters) {
      cluster.witnesses.set(id, new LogWitness((fact) => proof.add(fact)));
    }
  }

  get elections(): number {
    return this.#leaders.size;
  }

  get chosen(): number {
    return this.#chosen.size;
  }

  /** The number of confirmed reads. */
  get reads(): number {
    return this.#reads;
  }

  beginRead(): number {
    const number = this.#readFloors.size + 1;
    this.#readFloors.set(number, this.#decided);
    return number;
  }

  check(id: string): void {
    this.#onePromisePerRound(id);
    this.#oneLeaderPerRound(id);
    this.#oneEntryPerSlot(id);
    this.#leaderCompleteness(id);
    this.#readsAreFresh(id);
  }

  #onePromisePerRound(id: string): void {
    // A candidate's promise to itself is stored, but never sent.
    const { identity, promised } = this.#cluster.disk(id);
    if (promised.node === id) this.#promises.set(`${identity.birth}/${promised.round}`, promised);
    const { sent } = this.#cluster;
    for (const { from, message } of sent.slice(this.#checkedMessages)) {
      if (message.type !== "promise") continue;
      const { life, ballot } = message;
      const key = `${life.birth}/${ballot.round}`;
      if (!isSameBallot(ballot, this.#promises.get(key) ?? ballot)) {
        throw new Error(`${from} promised two ballots of round ${ballot.round}`);
      }
      this.#promises.set(key, ballot);
    }
    this.#checkedMessages = sent.length;
  }

  #oneLeaderPerRound(id: string): void {
    const { role, server, leadership } = this.#cluster.core(id);
    // A leader decides recovered slots before it is established and reports the role.
    if (leadership) this.#highestRound = Math.max(this.#highestRound, server.term);
    if (role !== "leader") return;
    const known = this.#leaders.get(server.term) ?? id;
    if (known !== id) throw new Error(`${known} and ${id} both led round ${server.term}`);
    this.#leaders.set(server.term, id);
  }

  #oneEntryPerSlot(id: string): void {
    const applied = this.#cluster.applied.get(id)!;
    for (const [slot, entry] of applied) {
      const { term, record } = entry;
      if (this.expired.has(textOf(entry))) throw new Error(`${id} applied an expired command`);
      const found = record.join();
      const chosen = this.#chosen.get(slot) ?? found;
      if (chosen !== found) throw new Error(`${id} applied another entry at ${slot}`);
      const named = this.#byTerm.get(`${slot}/${term}`) ?? found;
      if (named !== found) throw new Error(`slot ${slot} and term ${term} identify two entries`);
      this.#chosen.set(slot, found);
      this.#byTerm.set(`${slot}/${term}`, found);
      this.#decided = Math.max(this.#decided, slot);
    }
    applied.clear();
  }

  /** Invariant P2b: in a decided slot, a higher ballot proposes the decided entry. */
  #leaderCompleteness(id: string): void {
    const { role, server } = this.#cluster.core(id);
    if (role !== "leader" || server.term < this.#highestRound) return;
    const { log, promised } = server.acceptor;
    for (let slot = log.firstInMemory; slot <= Math.min(log.lastIndex, this.#decided); slot++) {
      const ballot = log.ballotAt(slot);
      const chosen = this.#chosen.get(slot);
      if (!ballot || chosen === undefined || !isSameBallot(ballot, promised)) continue;
      if (log.entryAt(slot)!.record.join() !== chosen) {
        throw new Error(`leader ${id} proposed another entry in slot ${slot}, which was decided`);
      }
    }
  }

  #readsAreFresh(id: string): void {
    for (const read of this.#cluster.reads.get(id)!.splice(0)) {
      const floor = this.#readFloors.get(read.id)!;
      if (read.index < floor) {
        throw new Error(
          `${id} may serve a read at ${read.index}, but ${floor} was already decided`,
        );
      }
      this.#reads++;
    }
  }
}
