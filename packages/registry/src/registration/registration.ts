import type { Health, ServiceInstance } from "../instance.ts";

/**
 * The state of a registration.
 *
 * - `registering`: the instance is not known to be in the store, and the write is being retried.
 * - `registered`: the instance is in the store, and its lease is being renewed.
 * - `withdrawn`: the instance was removed for being critical too long. It returns when it recovers.
 * - `superseded`: another process has registered the same ID. This state is final.
 * - `ended`: the instance was deregistered, or the store's client was stopped. This state is final.
 */
export type RegistrationState = "registering" | "registered" | "withdrawn" | "superseded" | "ended";

/** Called with the new `state` and `cause` of a registration. */
export type RegistrationListener = (state: RegistrationState, cause: Error | undefined) => void;

/**
 * Keeps an instance in the store until it is deregistered. If its lease is lost, for example during
 * a long pause or a network partition, the instance is registered again automatically.
 */
export interface Registration extends AsyncDisposable {
  readonly state: RegistrationState;
  /** The error that prevents the instance from being registered, if there is one. */
  readonly cause: Error | undefined;
  /** The registered instance, including later updates. */
  readonly instance: ServiceInstance;
  /** The worst of the checks' results and the health passed to `report`. */
  readonly health: Health;
  /**
   * Subscribes to changes of `state`, and returns a function that unsubscribes. An exception from a
   * listener becomes a process warning. Without a listener, each outage is a warning.
   */
  onState(listener: RegistrationListener): () => void;
  /**
   * Sets the health of the built-in check `self`. The note is truncated to 200 characters.
   *
   * @throws {RegistryError} `invalid-option`.
   */
  report(health: Health, note?: string): void;
  /**
   * Changes fields of the instance; `undefined` removes a field. The change is written in the
   * background, and may be combined with other changes.
   *
   * @throws {RegistryError} `invalid-option`.
   */
  update(changes: InstanceChanges): void;
  /**
   * Stops the checks and removes the instance, which watches drop immediately. Resolves with
   * `expiring` if the store did not confirm the removal; the instance then expires with its lease.
   * Never rejects. Later calls return the same result.
   */
  deregister(): Promise<"deregistered" | "expiring">;
  /** Same as `deregister`, without its result. */
  stop(): Promise<void>;
}

/** The fields that `update` can change: all except `service` and `id`. */
export type InstanceChanges = {
  readonly [K in keyof Omit<ServiceInstance, "service" | "id">]?: ServiceInstance[K] | undefined;
};
