import { integerBetween, pick, type Random, seededRandom } from "@quorate/runtime";
import type { SimulationTarget } from "@quorate/simulation";
import assert from "node:assert/strict";
import { hash } from "node:crypto";
import type { Argument, Result } from "../src/broker.ts";
import * as commands from "../src/core/commands.ts";
import { type Heartbeat, JOINS, unchangedBy } from "../src/core/consumer-group.ts";
import { type BatchHeader, encodeBatch, headerOf } from "../src/core/record-batch.ts";
import {
  COMMAND_VERSION,
  emptyState,
  keyOf,
  keysOf,
  type QueueState,
  stableOf,
  type Step,
} from "../src/core/state.ts";
import type { Holder } from "../src/core/transactions.ts";
import { pack, unpack } from "../src/packing.ts";
import { QueueError } from "../src/queue-error.ts";
import { isAborted } from "../src/records.ts";
import type { Commands } from "../src/storage/queue-machine.ts";
import { checkInvariants } from "./invariants.ts";

const STEPS = 400;
const KEY = keyOf("id", 0);
const TRANSACTIONAL = 0x10;
const MEMBER = { instance: null, client: "", host: "", sessionMs: 1, rebalanceMs: 1 };

/** Drives the core as Kafka clients do: transactions with zombie producers, and both group protocols. */
const target: SimulationTarget = {
  name: "queue-core",
  coverage: [
    "committed",
    "aborted",
    "fenced-producer",
    "unknown-member",
    "old-generation",
    "handed over",
  ],
  run: async (seed) => {
    const run = new CoreRun(seededRandom(seed));
    let failure;
    try {
      run.all();
    } catch (error) {
      failure = {
        reason: (error as Error).message,
        details: (error as Error).stack ?? "",
        diagram: "",
      };
    }
    const result = {
      operations: STEPS,
      events: STEPS,
      faults: {},
      coverage: run.coverage,
      simulatedMs: 0,
      plan: [],
      traceHash: hash("md5", pack(run.state)),
    };
    return failure ? { ...result, failure } : result;
  },
};
export default target;

/** A producer's view of its own state. */
interface Writer {
  readonly holder: Holder;
  sequence: number;
  /** The offsets of its open transaction. */
  open: number[];
}

/** A KIP-848 member's view of its own state. The member does not know `isExpelled`. */
interface Reader {
  readonly member: string;
  epoch: number;
  owned: readonly string[];
  isExpelled: boolean;
}

class CoreRun {
  readonly coverage: Record<string, number> = Object.fromEntries(
    target.coverage.map((name) => [name, 0]),
  );
  state: QueueState = emptyState();
  readonly #random: Random;
  readonly #stored: BatchHeader[] = [];
  readonly #writers: Writer[] = [];
  readonly #committed: number[] = [];
  #position: number | undefined;
  readonly #readers: Reader[] = ["a", "b", "c"].map((member) => ({
    member,
    epoch: JOINS,
    owned: [],
    isExpelled: false,
  }));
  /** Members of the classic protocol, each with the generation that it joined. */
  readonly #joined = new Map<string, number>();

  constructor(random: Random) {
    this.#random = random;
  }

  all(): void {
    const random = this.#random;
    this.#do("createTopic", { id: "id", name: "t", partitions: integerBetween(random, 1, 7) });
    for (let step = 0; step < STEPS; step++) {
      this.#transact();
      this.#classic();
      const reader = pick(random, this.#readers);
      if (random.next() < 0.05) {
        this.#do("removeMembers", { group: "newer", members: [reader.member] });
        reader.isExpelled = true;
      } else this.#beat(reader, random.next() < 0.2);
      if (random.next() < 0.02) this.state = unpack(pack(this.state)) as QueueState;
      this.#checkVisible();
    }
    for (let round = 0; round < 8; round++)
      for (const reader of this.#readers) this.#beat(reader, false);
    const counts = this.#readers.map(({ owned }) => owned.length);
    assert.deepEqual(
      this.#readers.flatMap(({ owned }) => owned).toSorted(),
      keysOf(this.state.topics.get("t")!),
      "a partition has no owner",
    );
    assert(Math.max(...counts) - Math.min(...counts) <= 1, "the shares are uneven");
  }

  /** Applies a command. Returns false if it is rejected. */
  #do<Name extends keyof Commands>(name: Name, argument: Argument<Name>): Result<Name> | false {
    const store: Step["store"] = (_, offset, batch) =>
      void this.#stored.push({ ...headerOf(batch), offset });
    try {
      const result = { ...commands }[name](
        { state: this.state, atMs: 0, version: COMMAND_VERSION, store },
        argument as never,
      ) as Result<Name>;
      checkInvariants(this.state);
      return result;
    } catch (error) {
      if (!(error instanceof QueueError)) throw error;
      if (error.code in this.coverage) this.coverage[error.code]!++;
      return false;
    }
  }

  #transact(): void {
    const random = this.#random;
    const choice = random.next();
    if (choice < 0.08 || this.#writers.length === 0) {
      const holder = this.#do("holdTransactions", {
        id: pick(random, ["x", "y", "z"]),
        producer: -1,
        epoch: -1,
        timeoutMs: 1,
      });
      return void this.#writers.push({ holder: holder as Holder, sequence: 0, open: [] });
    }
    const writer = pick(random, this.#writers.slice(-4));
    const { holder } = writer;
    if (choice < 0.11)
      return void this.#do("expireTransaction", {
        ...holder,
        begun: this.state.transactions.get(holder.id)!.begun,
      });
    if (choice < 0.7 || writer.open.length === 0) {
      this.#do("addToTransaction", { ...holder, keys: [KEY] });
      const batch = encodeBatch(
        [{ key: null, value: null, headers: [], timestampMs: 0 }],
        { ...holder, sequence: writer.sequence },
        TRANSACTIONAL,
      );
      const append = () => this.#do("append", { key: KEY, batch, transaction: holder.id });
      const offset = append();
      if (offset === false) return;
      if (choice < 0.2) assert.equal(append(), offset, "a retry got a different offset");
      writer.sequence++;
      writer.open.push(offset);
      const positions = new Map([[KEY, { offset, metadata: "" }]]);
      return void this.#do("commitInTransaction", {
        holder,
        group: "g",
        member: "",
        instance: null,
        epoch: -1,
        positions,
      });
    }
    const commits = choice < 0.9;
    const open = writer.open.splice(0);
    if (this.#do("endTransaction", { ...holder, commits }) === false) return;
    this.coverage[commits ? "committed" : "aborted"]!++;
    if (!commits) return;
    this.#committed.push(...open);
    this.#position = open.at(-1);
  }

  #checkVisible(): void {
    const partition = this.state.partitions.get(KEY)!;
    const stable = stableOf(partition);
    const seen = this.#stored.filter(
      (each) => each.offset < stable && !each.isControl && !isAborted(each, partition.aborted),
    );
    const expected = this.#committed.filter((offset) => offset < stable).toSorted((a, b) => a - b);
    assert(
      String(seen.map(({ offset }) => offset)) === String(expected),
      "the visible messages differ from the committed ones",
    );
    assert.equal(
      this.state.groups.get("g")?.positions.get(KEY)?.offset,
      this.#position,
      "a group offset does not match the committed transactions",
    );
  }

  #beat(reader: Reader, isResponseLost: boolean): void {
    const { member, epoch, owned } = reader;
    const beat: Heartbeat = {
      ...MEMBER,
      group: "newer",
      member,
      epoch,
      owned,
      protocolType: "consumer",
      assignor: null,
      topics: ["t"],
    };
    const response = unchangedBy(this.state, beat) ?? this.#do("reconcile", beat);
    assert(response || epoch !== JOINS, "a member cannot rejoin");
    if (isResponseLost) return;
    Object.assign(reader, {
      epoch: response ? response.epoch : JOINS,
      owned: response ? response.keys : [],
      isExpelled: false,
    });
    if (reader.owned.length < owned.length) this.coverage["handed over"]!++;
    const all = this.#readers.flatMap((each) => (each.isExpelled ? [] : each.owned));
    assert.equal(new Set(all).size, all.length, "a partition has two owners");
  }

  #classic(): void {
    const choice = this.#random.next();
    const member = pick(this.#random, ["a", "b", "c"]);
    const who = { ...MEMBER, group: "classic", member, epoch: this.#joined.get(member) ?? 0 };
    if (choice < 0.03) {
      this.#do("removeMembers", { ...who, members: [member] });
      this.#joined.delete(member);
    } else if (choice < 0.4) {
      const joins = {
        ...who,
        protocolType: "consumer",
        protocols: new Map([["range", ""]]),
        isNew: !this.#joined.has(member),
      };
      this.#joined.set(member, this.#do("joinGroup", joins) as number);
    } else if (choice < 0.7) this.#do("syncGroup", { ...who, assignments: new Map() });
    else {
      const old = {
        ...who,
        epoch: (this.state.groups.get("classic")?.epoch ?? 0) - 1,
        positions: new Map(),
      };
      assert(
        old.epoch < 0 || this.#do("commitOffsets", old) === false,
        "an earlier generation commits",
      );
    }
    const { epoch = 0 } = this.state.groups.get("classic") ?? {};
    assert(
      [...this.#joined.values()].every((joined) => joined >= epoch),
      "a generation started while a member was reading",
    );
  }
}
