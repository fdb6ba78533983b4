import { type Envelope as Packet, SteppedCores } from "@quorate/sim/stepped-cores";
import { seededRandom } from "@quorate/runtime";
import { newIdentity, type Identity, nextIncarnation } from "../src/core/identity.ts";
import { NO_BALLOT } from "../src/core/ballot.ts";
import type { Persisted } from "@quorate/replication/internal";
import type { Write } from "../src/core/persistence.ts";
import type { Frame } from "../src/register/core/frame.ts";
import type { Item } from "../src/register/core/item.ts";
import type { Current, Decision, Operation } from "../src/register/core/operation.ts";
import type { RegisterOutcome } from "../src/register/core/outcome.ts";
import type { Member, RegisterConfig } from "../src/register/core/register-config.ts";
import {
  RegisterCore,
  type RegisterCoreOptions,
  type RegisterReady,
} from "../src/register/core/register-core.ts";
import type { KeyState, RegisterRecord } from "../src/register/core/register-record.ts";

export { isolated } from "@quorate/sim/stepped-cores";

export type Envelope = Packet<Frame>;

/** A node's durable state and its writes in flight. */
interface RegisterDisk {
  identity: Identity | undefined;
  config: RegisterConfig;
  forgotten: RegisterConfig["forgotten"];
  keys: Map<string, KeyState>;
  pending: Write<RegisterRecord>[];
}

export const CORE_DEFAULTS: RegisterCoreOptions = {
  retransmitMs: 50,
  minBackoffMs: 10,
  maxBackoffMs: 500,
  collectAfterMs: 1_000_000,
  timeoutMs: 5_000,
  maxOperations: 1_000,
  maxPromisedKeys: 100,
  maxPromisedBytes: 1_000_000,
  cacheBytes: 1_000_000,
  maxPendingBytes: 1_000_000,
};

const NO_DEADLINE = Number.POSITIVE_INFINITY;

/** Register cores with simulated disks. */
export class RegisterCluster extends SteppedCores<
  Frame,
  Persisted,
  Write<RegisterRecord>,
  RegisterCore,
  RegisterDisk
> {
  readonly nodes: readonly string[];
  readonly outcomes = new Map<Operation, RegisterOutcome<unknown>>();
  onSettled: (operation: Operation, outcome: RegisterOutcome<unknown>) => void = () => {};
  readonly #options: RegisterCoreOptions;
  readonly #seed: string;
  readonly #first: RegisterConfig;
  #boots = 0;

  constructor(
    nodes: readonly string[],
    options: Partial<RegisterCoreOptions> = {},
    seed = "test",
    members: readonly string[] = nodes,
  ) {
    super();
    this.nodes = nodes;
    this.#options = { ...CORE_DEFAULTS, ...options };
    this.#seed = seed;
    const first = members.map((node): Member => ({ node, storageId: 0, joined: 0 }));
    this.#first = { epoch: 0, members: first, next: undefined, forgotten: NO_BALLOT };
    for (const id of nodes) this.wipe(id, true);
  }

  /** Starts a node from its disk. Writes in flight are lost. */
  boot(id: string, isBootstrap = false): void {
    const disk = this.disk(id);
    const random = seededRandom(`${this.#seed}/${id}/${this.#boots++}`);
    disk.pending = [];
    disk.identity = disk.identity
      ? nextIncarnation(disk.identity)
      : newIdentity(id, isBootstrap, random);
    const { identity, config, forgotten } = disk;
    this.cores.set(id, new RegisterCore(this.#options, { identity, config, forgotten }, random));
  }

  /** Restarts a node with an empty disk. */
  wipe(id: string, isBootstrap = false): void {
    this.disks.set(id, {
      identity: undefined,
      config: this.#first,
      forgotten: NO_BALLOT,
      keys: new Map(),
      pending: [],
    });
    this.boot(id, isBootstrap);
  }

  protected override store(id: string, write: Write<RegisterRecord>): void {
    for (const record of write.records) store(this.disk(id), record);
  }

  protected override carryOut(id: string, { settled, reads }: RegisterReady): void {
    for (const { operation, outcome } of settled) {
      this.outcomes.set(operation, outcome);
      this.onSettled(operation, outcome);
    }
    for (const key of reads) this.act(id, (each) => each.loaded(key, this.disk(id).keys.get(key)));
  }

  override run(ms: number, stepMs?: number): void {
    this.settle();
    super.run(ms, stepMs);
  }

  submit(id: string, operation: Operation): Operation {
    this.act(id, (core) => core.submit(operation));
    return operation;
  }

  outcomeOf(operation: Operation): RegisterOutcome<unknown> | undefined {
    return this.outcomes.get(operation);
  }

  /** Submits an operation and advances time until it has an outcome. */
  do(id: string, operation: Operation, withinMs = 10_000): unknown {
    this.submit(id, operation);
    for (let ms = 0; ms < withinMs && !this.outcomes.has(operation); ms += 100) this.run(100);
    return this.outcomes.get(operation);
  }

  /** Returns all items of a type sent so far, once per recipient. */
  sentOf<T extends Item["type"]>(type: T): (Extract<Item, { type: T }> & { to: string })[] {
    return this.sent.flatMap(({ to, message }) =>
      message.kind === "items"
        ? message.items.flatMap((item) => (item.type === type ? [{ ...item, to }] : []))
        : [],
    ) as never;
  }
}

function store(disk: RegisterDisk, record: RegisterRecord): void {
  if (record.kind === "reset") disk.keys.clear();
  else if (record.kind === "config") disk.config = record.config;
  else if (record.kind === "forgotten") disk.forgotten = record.ballot;
  else if (record.state) disk.keys.set(record.key, record.state);
  else disk.keys.delete(record.key);
}

export function text(value: Uint8Array | undefined): string | null {
  return value === undefined ? null : new TextDecoder().decode(value);
}

export function bytes(value: string): Uint8Array {
  return new TextEncoder().encode(value);
}

function createOperation(
  key: string,
  kind: Operation["kind"],
  decide: (current: Current) => Decision<unknown>,
): Operation {
  return { key, kind, decide, deadlineMs: NO_DEADLINE };
}

export function read(key: string): Operation {
  return createOperation(key, "read", ({ value }) => ({ kind: "keep", result: text(value) }));
}

export function put(key: string, value: string | null): Operation {
  const next = value === null ? undefined : bytes(value);
  return createOperation(key, "write", (current) => ({
    kind: "change",
    value: next,
    result: () => (value === null ? current.value !== undefined : undefined),
  }));
}

export function append(key: string, more: string): Operation {
  return createOperation(key, "write", ({ value }) => {
    const all = (text(value) ?? "") + more;
    return { kind: "change", value: bytes(all), result: () => all };
  });
}

export function compareAndSet(key: string, expected: string | null, update: string): Operation {
  return createOperation(key, "write", ({ value }) =>
    text(value) === expected
      ? { kind: "change", value: bytes(update), result: () => true }
      : { kind: "keep", result: false },
  );
}

export function collect(key: string): Operation {
  return createOperation(key, "collect", () => ({ kind: "keep", result: true }));
}

/** Rewrites the current value, which copies it to acceptors that are missing it. */
export function carry(key: string): Operation {
  return createOperation(key, "copy", () => ({ kind: "keep", result: true }));
}
