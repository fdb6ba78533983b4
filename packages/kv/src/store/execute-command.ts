import type { ByteString } from "../byte-string.ts";
import { KvError } from "../kv-error.ts";
import { drawLeaseId } from "../lease/draw-lease-id.ts";
import { MAX_LEASE_TTL_SECONDS } from "../limits.ts";
import type { StoreSettings } from "../machine-options.ts";
import type {
  AdvanceRevisionResult,
  CommandResult,
  CompactResult,
  ConfigureResult,
  GrantLeaseResult,
  LoadResult,
  RevokeLeaseResult,
} from "../operation-result.ts";
import type {
  AdvanceRevision,
  Compact,
  Configure,
  DecodedCommand,
  GrantLease,
  Load,
  RevokeLease,
} from "../operation.ts";
import { checkKey } from "./check-operation.ts";
import { executeOperation } from "./execute-operation.ts";
import { checkUnlocked } from "./key-locks.ts";
import type { Store } from "./store.ts";

/** The command's log index, and the store's settings. */
export interface CommandContext {
  readonly index: number;
  readonly settings: StoreSettings;
}

/**
 * Executes a validated command in the store's open transaction.
 *
 * @throws {KvError} The errors of `executeOperation`, and `lease-not-found`, `lease-exists`,
 * `lease-ttl-too-large`, `future-revision`, `compacted`, `not-empty`, `conflict`.
 */
export function executeCommand(
  store: Store,
  command: DecodedCommand,
  context: CommandContext,
): CommandResult<ByteString> {
  switch (command.kind) {
    case "compact":
      return compact(store, command);
    case "advance-revision":
      return advance(store, command);
    case "grant-lease":
      return grant(store, command, context);
    case "revoke-lease":
      return revoke(store, command);
    case "configure":
      return configure(store, command);
    case "disarm": {
      const { revision } = store;
      const disarmed = store.isFull;
      store.setFull(false);
      return { kind: "disarm", revision, disarmed };
    }
    case "load":
      return load(store, command, context.settings.maxKeyBytes);
    case "put":
    case "delete":
    case "range":
    case "transaction": {
      const result = executeOperation(store, command);
      if (context.settings.enforcesLocks && store.hasLocks)
        checkUnlocked(store.engine, store.written);
      return result;
    }
  }
}

function compact(store: Store, { revision: upTo }: Compact): CompactResult {
  const { revision } = store;
  const { compactRevision } = store;
  if (upTo <= compactRevision) {
    throw new KvError("compacted", `the store is already compacted to revision ${compactRevision}`);
  }
  if (upTo > revision) {
    throw new KvError(
      "future-revision",
      `revision ${upTo} is after the current revision ${revision}`,
    );
  }
  store.compact(upTo);
  return { kind: "compact", revision };
}

function advance(store: Store, { revision, storeId, era }: AdvanceRevision): AdvanceRevisionResult {
  const isRepeated = era !== undefined && era > 0 && era <= store.era;
  if (revision > store.revision && !isRepeated) store.advanceTo(revision);
  store.identify(storeId || store.storeId, Math.max(era ?? 0, store.era));
  return { kind: "advance-revision", revision: store.revision };
}

function configure(store: Store, command: Configure): ConfigureResult {
  const { settings, revision } = store;
  // Only a direct proposal gets here, because `serveKv` records the settings first.
  if (!settings) throw new KvError("malformed", "the store has not recorded its settings");
  const {
    quotaBytes = settings.quotaBytes,
    keepRevisions = settings.keepRevisions,
    minLeaseTtlSeconds = settings.minLeaseTtlSeconds,
  } = command;
  if (quotaBytes > settings.quotaBytes) store.setFull(false);
  const changed = { quotaBytes, keepRevisions, minLeaseTtlSeconds };
  store.setSettings({ ...settings, ...changed });
  return { kind: "configure", revision, ...changed };
}

function grant(
  store: Store,
  command: GrantLease,
  { index, settings }: CommandContext,
): GrantLeaseResult {
  if (command.ttlSeconds > MAX_LEASE_TTL_SECONDS) {
    throw new KvError(
      "lease-ttl-too-large",
      `a lease's TTL must be at most ${MAX_LEASE_TTL_SECONDS} seconds`,
    );
  }
  const isTaken = (id: number): boolean => store.leases.get(id) !== undefined;
  if (isTaken(command.lease)) {
    throw new KvError("lease-exists", `lease ${command.lease} already exists`);
  }
  const id = command.lease === 0 ? drawLeaseId(index, isTaken) : command.lease;
  const ttlSeconds = Math.max(command.ttlSeconds, settings.minLeaseTtlSeconds);
  store.grant({ id, ttlSeconds });
  return { kind: "grant-lease", revision: store.revision, lease: id, ttlSeconds };
}

function revoke(store: Store, { lease: id }: RevokeLease): RevokeLeaseResult {
  const lease = store.leases.get(id);
  if (!lease) throw new KvError("lease-not-found", `lease ${id} not found`);
  const deleted = store.revoke(lease);
  return { kind: "revoke-lease", revision: store.revision, deleted };
}

/**
 * Restored leases may expire, and delete keys, while later pieces are loaded. More changes than
 * this indicate another writer.
 */
const MAX_CHANGES_DURING_LOAD = 10_000;

function load(
  store: Store,
  { revision, leases, kvs }: Load<ByteString>,
  maxKeyBytes: number,
): LoadResult {
  const isNew = store.isUnused;
  // The first piece compacts the store at the backup's revision, which later pieces recognize.
  if (!isNew && store.compactRevision !== revision) throw notEmpty();
  const changes = isNew ? [] : store.reads.changes(revision + 1, MAX_CHANGES_DURING_LOAD);
  if (changes.length >= MAX_CHANGES_DURING_LOAD) throw notEmpty();
  const taken = new Set(changes.map(({ key }) => key));
  for (const { key, createRevision, modRevision, version } of kvs) {
    checkKey(key, maxKeyBytes);
    const isConsistent = version > 0 && createRevision <= modRevision && modRevision < revision;
    if (!isConsistent)
      throw new KvError("malformed", "a key in the backup has inconsistent revisions");
    if (taken.has(key) || store.reads.get(key)) throw notEmpty();
    taken.add(key);
  }
  if (leases.some(({ id }) => store.leases.get(id))) throw notEmpty();
  if (isNew) store.beginAt(revision);
  for (const lease of leases) store.grant(lease);
  for (const entry of kvs) {
    const hasExpired = entry.lease !== 0 && !store.leases.get(entry.lease);
    if (!hasExpired) store.load(entry);
  }
  return { kind: "load", revision };
}

function notEmpty(): KvError {
  return new KvError("not-empty", "cannot restore a backup into a store that has been written to");
}
