import {
  type Compare,
  lease,
  type Operation,
  type OperationResult,
  put,
  type Transaction,
  utf8,
} from "@quorate/kv";
import { RegistryError } from "../registry-error.ts";
import type { RegistryStore } from "../registry-store.ts";

/** Number of this process's most recent leases that are recognized as its own. */
const MAX_LEASES = 8;

/** The lease ID of a key that is missing or has no lease. No process owns such a key. */
const NO_LEASE = 0;

/** The key of one instance. The lease that is attached to the key identifies its owner. */
export class InstanceKey {
  readonly #store: RegistryStore;
  readonly #key: string;
  /** The leases under which this process may have written the key, newest first. */
  #leases: number[] = [];
  /** The store's revision at this process's last confirmed write. */
  #writtenRevision: number | undefined;

  constructor(store: RegistryStore, key: string) {
    this.#store = store;
    this.#key = key;
  }

  /**
   * Writes the record. The first write replaces any existing one, so a restarted process does not
   * wait for its old lease to expire. Later writes never replace the record of another process.
   *
   * @throws {RegistryError} `superseded`, or `unavailable` if the write should be retried.
   */
  async write(record: string, leaseId: number, signal: AbortSignal): Promise<void> {
    if (!this.#leases.includes(leaseId)) {
      this.#leases = [leaseId, ...this.#leases].slice(0, MAX_LEASES);
    }
    const operation = put(this.#key, record, { lease: leaseId });
    const compares = this.#writtenRevision === undefined ? [] : this.#isFreeOrOwn();
    const outcome = await this.#store.transaction(ifAny(compares, operation), { signal });
    if (outcome.kind !== "committed") {
      const message = `the write of ${this.#key} was not confirmed (${outcome.kind}: ${outcome.reason})`;
      throw new RegistryError("unavailable", message);
    }
    if (!hasPut(outcome.result)) throw await this.#conflictError(signal);
    this.#writtenRevision = outcome.result.revision;
    this.#leases = [leaseId];
  }

  /** Tries to write a final record. Unlike `write`, this never replaces another process's. */
  async writeIfOwn(record: string, leaseId: number, signal: AbortSignal): Promise<void> {
    const operation = put(this.#key, record, { lease: leaseId });
    await this.#store.transaction(ifAny(this.#isFreeOrOwn(), operation), { signal });
  }

  /** Returns whether the key is known not to hold `record`. A failed read returns false. */
  async differsFrom(record: string, leaseId: number, signal: AbortSignal): Promise<boolean> {
    try {
      const { kvs } = await this.#store.range({ key: this.#key, rangeEnd: "" }, { signal });
      const [stored] = kvs;
      return stored?.lease !== leaseId || utf8(stored.value) !== record;
    } catch {
      return false;
    }
  }

  /**
   * Only a record that is newer than this process's last write proves that it was superseded. An
   * older one comes from a restored backup, and disappears when its lease expires.
   */
  async #conflictError(signal: AbortSignal): Promise<RegistryError> {
    const { kvs } = await this.#store.range({ key: this.#key, rangeEnd: "" }, { signal });
    const isNewer = (kvs[0]?.modRevision ?? 0) > (this.#writtenRevision ?? 0);
    return isNewer
      ? new RegistryError("superseded", `another process has registered ${this.#key}`)
      : new RegistryError("unavailable", `waiting for an older record at ${this.#key} to expire`);
  }

  #isFreeOrOwn(): readonly Compare[] {
    return [NO_LEASE, ...this.#leases].map((id) => lease(this.#key, "=", id));
  }
}

/** Builds a transaction that runs `operation` if any compare is true, or if there are none. */
function ifAny(compares: readonly Compare[], operation: Operation): Transaction {
  const [first, ...others] = compares;
  return {
    kind: "transaction",
    compares: first ? [first] : [],
    success: [operation],
    failure: others.length > 0 ? [ifAny(others, operation)] : [],
  };
}

function hasPut(result: OperationResult): boolean {
  return result.kind === "put" || (result.kind === "transaction" && result.results.some(hasPut));
}
