import {
  decodeResult,
  encodeCommand,
  KvError,
  KvStateMachine,
  type Operation,
  type Sort,
} from "@quorate/kv";
import type { DeliveryKv } from "../src/deliveries.ts";
import type { OrderKv } from "../src/orders.ts";

/** The ways in which a store without a quorum fails. */
export type Trouble = "no-leader" | "timeout";

const BY_KEY: Sort = { target: "key", order: "ascending" };

/** An in-memory store. While `trouble` is set, it fails like a cluster without a quorum. */
export class MemoryKv implements OrderKv, DeliveryKv {
  readonly #machine = new KvStateMachine();
  trouble: Trouble | undefined;
  /** A failure that affects only writes. */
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

  /** Watches are not supported. */
  readonly watch: DeliveryKv["watch"] = () => {
    throw new KvError("unavailable", "MemoryKv does not support watches");
  };

  #apply(operation: Operation): ReturnType<typeof decodeResult> {
    const command = encodeCommand(operation);
    return decodeResult(this.#machine.apply([{ index: ++this.#index, command }])[0]!);
  }
}
