import {
  type BytesLike,
  type Compare,
  type KeyValue,
  type KvWatch,
  type Operation,
  type OperationResult,
  type Transaction,
  type TransactionResult,
  withPrefix,
} from "@quorate/kv";
import { QUOTA_EXEMPT } from "@quorate/kv/internal";
import type { Key } from "./core/ownership.ts";
import { type GroupKv, type Groups, validateGroups } from "./groups.ts";
import { BYTES_LIKE, keyOf } from "./keys.ts";
import { validate } from "./sharding-error.ts";

type Keys = { readonly key: BytesLike; readonly rangeEnd?: BytesLike };

/** The store behind a group, and the prefix of the group's keys in it. */
interface Placement {
  readonly store: GroupKv;
  readonly prefix: Key;
}

const placements = new WeakMap<GroupKv, Placement>();

export function placementOf(group: GroupKv): Placement {
  return placements.get(group) ?? { store: group, prefix: "" };
}

/**
 * Confines a key space to the keys that start with `prefix`, so that its stores can hold other data
 * too. Moves never touch the keys outside the prefix.
 *
 * @param prefix No other key in any of the stores may start with it, and all processes must use the
 *   same one. End it with a separator, because `initialize` rejects `order` next to `orders`.
 * @throws {ShardingError} `invalid-option`.
 */
export function inNamespace(groups: Groups, prefix: string): Groups {
  validateGroups(groups);
  validate.argument("prefix", prefix, BYTES_LIKE);
  const namespace = new Namespace(prefix);
  return Object.fromEntries(
    Object.entries(groups).map(([name, group]) => {
      const wrapped = namespace.wrap(group);
      const outer = placementOf(group);
      placements.set(wrapped, { store: outer.store, prefix: outer.prefix + keyOf(prefix) });
      return [name, wrapped];
    }),
  );
}

class Namespace {
  readonly #prefix: Buffer;
  readonly #end: BytesLike;

  constructor(prefix: string) {
    this.#prefix = Buffer.from(prefix);
    this.#end = withPrefix(prefix).rangeEnd;
  }

  wrap(group: GroupKv): GroupKv {
    return {
      ...(group.compact && { compact: group.compact.bind(group) }),
      ...(group.disarm && { disarm: group.disarm.bind(group) }),
      transaction: async (transaction, options) => {
        const outcome = await group.transaction(this.#prefixedTransaction(transaction), options);
        if (outcome.kind !== "committed") return outcome;
        return { ...outcome, result: this.#unprefixedResult(outcome.result) };
      },
      read: async (transaction, options) =>
        this.#unprefixedResult(await group.read(this.#prefixedTransaction(transaction), options)),
      range: async (keys, options) => {
        const found = await group.range(this.#prefixedRange(keys), options);
        return { ...found, kvs: found.kvs.map((kv) => this.#unprefixed(kv)) };
      },
      watch: (keys, options) => {
        const range = typeof keys === "string" || keys instanceof Uint8Array ? { key: keys } : keys;
        return this.#unprefixedWatch(
          group.watch({ rangeEnd: "", ...this.#prefixedRange(range) }, options),
        );
      },
    };
  }

  #prefixedRange<K extends Keys>(keys: K): K {
    const { key, rangeEnd = "" } = keys;
    const stored = { ...keys, key: this.#prefixedKey(key) };
    if (rangeEnd.length === 0) return stored;
    const isOpen = rangeEnd.length === 1 && Buffer.from(rangeEnd as string)[0] === 0;
    return { ...stored, rangeEnd: isOpen ? this.#end : this.#prefixedKey(rangeEnd) };
  }

  #prefixedKey(key: BytesLike): Uint8Array {
    return Buffer.concat([this.#prefix, Buffer.from(key as string)]);
  }

  #prefixedTransaction<T extends Omit<Transaction, "kind">>(transaction: T): T {
    const operation = (each: Operation): Operation =>
      each.kind === "transaction" ? this.#prefixedTransaction(each) : this.#prefixedRange(each);
    return {
      ...transaction,
      compares: transaction.compares.map((each): Compare =>
        each === QUOTA_EXEMPT ? each : this.#prefixedRange(each),
      ),
      success: transaction.success.map(operation),
      failure: transaction.failure.map(operation),
    };
  }

  #unprefixed(kv: KeyValue): KeyValue {
    return { ...kv, key: kv.key.subarray(this.#prefix.length) };
  }

  #unprefixedResult(transaction: TransactionResult): TransactionResult {
    const results = transaction.results.map((result): OperationResult => {
      switch (result.kind) {
        case "transaction":
          return this.#unprefixedResult(result);
        case "range":
          return { ...result, kvs: result.kvs.map((kv) => this.#unprefixed(kv)) };
        case "put":
          return { ...result, prevKv: result.prevKv && this.#unprefixed(result.prevKv) };
        case "delete":
          return { ...result, prevKvs: result.prevKvs.map((kv) => this.#unprefixed(kv)) };
      }
    });
    return { ...transaction, results };
  }

  #unprefixedWatch(watch: KvWatch): KvWatch {
    const wrapped: KvWatch = {
      started: watch.started,
      next: async () => {
        const step = await watch.next();
        if (step.done === true) return step;
        const events = step.value.events.map((event) => {
          const { kv, prevKv } = event;
          return { ...event, kv: this.#unprefixed(kv), prevKv: prevKv && this.#unprefixed(prevKv) };
        });
        return { ...step, value: { ...step.value, events } };
      },
      return: async () => (await watch.return?.()) ?? { value: undefined, done: true },
      [Symbol.asyncIterator]: () => wrapped,
      [Symbol.asyncDispose]: () => watch[Symbol.asyncDispose](),
    };
    return wrapped;
  }
}
