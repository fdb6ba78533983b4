import {
  decodeResult,
  encodeCommand,
  KvError,
  KvStateMachine,
  type Operation,
  type Sort,
} from "@quorate/kv";
import type { DeliveryKv, OrderKv } from "@quorate/food-ordering";

/** The outcome of a write without a quorum. */
export type Trouble = "no-leader" | "timeout";

const BY_KEY: Sort = { target: "key", order: "ascending" };

function noLeases(): never {
  throw new KvError("unavailable", "a store in memory has no leases");
}

/** A single in-memory replica. With `trouble` set, it responds like a cluster without a quorum. */
export class MemoryKv implements OrderKv, DeliveryKv {
  readonly #machine = new KvStateMachine();
  trouble: Trouble | undefined;
  /** A fault that affects only writes. */
  troubleOfWrites: Trouble | undefined;
  #index = 0;

  readonly transaction: OrderKv["transaction"] = async (transaction) => {
    const trouble = this.trouble ?? this.troubleOfWrites;
    if (trouble === "no-leader") return { kind: "rejected", reason: "unavailable" };
    const result = this.#apply({ kind: "transaction", ...transaction });
    if (trouble === "timeout") return { kind: "unknown", reason: "timeout" };
    if (result.kind !== "transaction") throw new Error(result.kind);
    return { kind: "committed", index: this.#index, result };
  };

  readonly range: OrderKv["range"] = async (keys, { limit = 0, sort = BY_KEY } = {}) => {
    if (this.trouble) throw new KvError("unavailable", "no node answered in time");
    const result = this.#apply({ kind: "range", ...keys, limit, sort });
    if (result.kind !== "range") throw new Error(result.kind);
    return result;
  };

  readonly get: OrderKv["get"] = async (key) => (await this.range({ key, rangeEnd: "" })).kvs[0];

  /** These tests poll instead of watching. */
  readonly watch: DeliveryKv["watch"] = () => {
    throw new KvError("unavailable", "a store in memory tells no watches");
  };

  /** The gateway's lock store checks that these exist, but only lists locks. */
  readonly grantLease = noLeases;
  readonly revokeLease = noLeases;
  readonly timeToLive = noLeases;

  #apply(operation: Operation): ReturnType<typeof decodeResult> {
    const command = encodeCommand(operation);
    return decodeResult(this.#machine.apply([{ index: ++this.#index, command }])[0]!);
  }
}
