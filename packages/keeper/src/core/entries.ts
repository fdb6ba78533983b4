// The entries of the log. Each starts with the format version and its kind.
import { type CommandVersions, newerVersionError } from "@quorate/replication/internal";
import { Reader, Writer } from "../protocol/jute.ts";
import type { Identities } from "./acl.ts";
import { readZnode, writeZnode } from "./snapshot.ts";
import type { Znode } from "./tree.ts";

/** One request of a connection. `connection` is a random ID. */
export type Operation = { readonly session: number; readonly connection: number } & (
  | { readonly kind: "open" | "resume"; readonly timeoutMs: number; readonly password: string }
  /** `request` is the client's opcode and body. */
  | { readonly kind: "write"; readonly identities: Identities; readonly request: Uint8Array }
);

/**
 * The operations of one node's connections. The node proposes a batch repeatedly until it has
 * applied it, and `number` makes the duplicates harmless.
 */
export interface Batch {
  readonly kind: "batch";
  /** The address of the node. */
  readonly origin: string;
  /** The batch applies only if this many batches of its origin have been applied. */
  readonly number: number;
  /** Random. By this, the origin recognizes its batch. */
  readonly id: number;
  readonly timeMs: number;
  readonly operations: readonly Operation[];
}

export type Entry =
  | Batch
  /** The leader's decision to expire sessions and delete empty containers. */
  | {
      readonly kind: "cleanup";
      readonly sessions: readonly number[];
      readonly containers: readonly string[];
    }
  | RestoreStep;

/** A part of a backup. Only step 0 starts a restore, and only the next step continues it. */
export interface RestoreStep {
  readonly kind: "restore";
  readonly id: number;
  readonly step: number;
  readonly nodes: readonly (readonly [path: string, node: Znode])[];
  /** Above 0 in the last step: the zxid at which the ensemble continues. */
  readonly zxid: number;
}

const VERSIONS: CommandVersions = { known: 1, introduced: new Map() };

const KINDS = ["batch", "cleanup", "restore"] as const;
const OPERATIONS = ["open", "resume", "write"] as const;

export function encodeEntry(entry: Entry): Buffer {
  const output = new Writer().int(VERSIONS.known).int(KINDS.indexOf(entry.kind));
  if (entry.kind === "batch") {
    output.text(entry.origin).long(entry.number).long(entry.id).long(entry.timeMs);
    output.list(entry.operations, (operation) => writeOperation(output, operation));
  } else if (entry.kind === "cleanup") {
    output.list(entry.sessions, (id) => output.long(id));
    output.list(entry.containers, (path) => output.text(path));
  } else {
    output.long(entry.id).int(entry.step);
    output.list(entry.nodes, ([path, node]) => writeZnode(output, path, node)).long(entry.zxid);
  }
  return output.take();
}

/** @throws {ReplicationError} `version-mismatch` for an entry of a newer version. */
export function decodeEntry(bytes: Uint8Array): Entry {
  const input = new Reader(bytes);
  const version = input.int();
  const kind = KINDS[input.int()];
  if (version > VERSIONS.known || !kind) throw newerVersionError("a log entry", version, VERSIONS);
  if (kind === "cleanup")
    return {
      kind,
      sessions: input.list(() => input.long()),
      containers: input.list(() => input.text()),
    };
  if (kind === "restore") {
    return {
      kind,
      id: input.long(),
      step: input.int(),
      nodes: input.list(() => readZnode(input)),
      zxid: input.long(),
    };
  }
  return {
    kind,
    origin: input.text(),
    number: input.long(),
    id: input.long(),
    timeMs: input.long(),
    operations: input.list(() => readOperation(input)),
  };
}

function writeOperation(output: Writer, operation: Operation): void {
  output.int(OPERATIONS.indexOf(operation.kind)).long(operation.session).long(operation.connection);
  if (operation.kind === "write")
    output.list(operation.identities, (id) => output.text(id)).bytes(operation.request);
  else output.int(operation.timeoutMs).data(operation.password);
}

function readOperation(input: Reader): Operation {
  const kind = OPERATIONS[input.int()]!;
  const session = input.long();
  const connection = input.long();
  if (kind !== "write")
    return { kind, session, connection, timeoutMs: input.int(), password: input.data() ?? "" };
  return {
    kind,
    session,
    connection,
    identities: input.list(() => input.text()),
    request: input.bytes(),
  };
}
