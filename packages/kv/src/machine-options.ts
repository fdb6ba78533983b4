import { is, type OptionRules } from "@quorate/runtime/options/internal";

/**
 * The settings of a new store. One node records its own in the log, and all replicas then use
 * those. To change them, call `configure` on a client.
 */
export interface KvMachineOptions {
  /**
   * Maximum size of the keys and values of all retained versions, plus 64 bytes per version. A
   * write that would exceed it is rejected with `no-space`, and so is every later one until
   * `disarm`.
   *
   * @default 2_147_483_648
   */
  readonly quotaBytes?: number | undefined;
  /**
   * Enables automatic compaction: the store retains between this many and twice this many past
   * revisions, or fewer above three quarters of `quotaBytes`. With 0, it retains all of them until
   * you call `compact`, as etcd does.
   *
   * @default 0
   */
  readonly keepRevisions?: number | undefined;
  /**
   * Minimum TTL of a lease, at least 1. It should exceed the time that a leader election takes.
   *
   * @default 2
   */
  readonly minLeaseTtlSeconds?: number | undefined;
}

export type MachineSettings = Readonly<Record<keyof KvMachineOptions, number>>;

/** Everything besides the state that decides what a command does. */
export interface StoreSettings extends MachineSettings {
  /** The key limit of the engine on which the store was created. */
  readonly maxKeyBytes: number;
  /** Whether writes to locked keys are rejected. Command version 4 sets it permanently. */
  readonly enforcesLocks?: boolean;
}

export const MACHINE_OPTION_RULES: OptionRules<KvMachineOptions> = {
  quotaBytes: is.integer({ min: 1 }),
  keepRevisions: is.integer({ min: 0 }),
  minLeaseTtlSeconds: is.integer({ min: 1 }),
};

/** Applies the defaults to validated options. */
export function machineSettings({
  quotaBytes = 2_147_483_648,
  keepRevisions = 0,
  minLeaseTtlSeconds = 2,
}: KvMachineOptions): MachineSettings {
  return { quotaBytes, keepRevisions, minLeaseTtlSeconds };
}
