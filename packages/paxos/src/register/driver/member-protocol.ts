import { ByteReader, ByteWriter } from "@quorate/replication/internal";
import type { Ballot } from "../../core/ballot.ts";
import { readBallot, writeBallot } from "../../core/codec/ballot-codec.ts";
import { malformed } from "../../paxos-error.ts";
import { readConfig, writeConfig } from "../core/codec/config-codec.ts";
import type { RegisterConfig } from "../core/register-config.ts";
import type { KeyPage } from "../storage/register-storage.ts";

/* The requests that the coordinator of a membership change sends to other nodes. */

const VERSION = 1;
const KINDS = ["hello", "keys", "describe"] as const satisfies readonly MemberRequest["kind"][];

/**
 * - `hello`: requests the node's identity.
 * - `keys`: requests a page of the node's keys, which it returns only if it is in `epoch`.
 * - `describe`: requests the node's configuration.
 */
export type MemberRequest =
  | { readonly kind: "hello" | "describe" }
  | { readonly kind: "keys"; readonly epoch: number; readonly cursor: number };

export interface Hello {
  /** The node's storage ID. */
  readonly storageId: number;
  /**
   * Whether this is the node's first data: it was admitted as an initial acceptor, or claims so
   * with `bootstrap: true`.
   */
  readonly isFirst: boolean;
}

export interface Description {
  /** The latest configuration that the node knows. */
  readonly config: RegisterConfig;
  /** Whether the node is an acceptor of that configuration and stores at least one key. */
  readonly holdsKeys: boolean;
}

export interface Keys extends KeyPage {
  /** The node's garbage-collection fence; see `ForgottenKeys`. */
  readonly forgotten: Ballot;
}

export function encodeMemberRequest(request: MemberRequest): Uint8Array {
  const writer = new ByteWriter().byte(VERSION).byte(KINDS.indexOf(request.kind));
  if (request.kind === "keys") writer.number(request.epoch).number(request.cursor);
  return writer.finish();
}

/** @throws {PaxosError} `malformed`. */
export function decodeMemberRequest(bytes: Uint8Array): MemberRequest {
  const reader = readHeader(bytes);
  const kind = KINDS[reader.byte()];
  if (kind === undefined) throw malformed("unknown kind of membership request");
  const request: MemberRequest =
    kind === "keys" ? { kind, epoch: reader.number(), cursor: reader.number() } : { kind };
  reader.end();
  return request;
}

export function encodeHello({ storageId, isFirst }: Hello): Uint8Array {
  return new ByteWriter()
    .byte(VERSION)
    .number(storageId)
    .byte(isFirst ? 1 : 0)
    .finish();
}

/** @throws {PaxosError} `malformed`. */
export function decodeHello(bytes: Uint8Array): Hello {
  const reader = readHeader(bytes);
  const hello = { storageId: reader.number(), isFirst: reader.byte() === 1 };
  reader.end();
  return hello;
}

export function encodeDescription({ config, holdsKeys }: Description): Uint8Array {
  const writer = new ByteWriter().byte(VERSION).byte(holdsKeys ? 1 : 0);
  writeConfig(writer, config);
  return writer.finish();
}

/** @throws {PaxosError} `malformed`. */
export function decodeDescription(bytes: Uint8Array): Description {
  const reader = readHeader(bytes);
  const description = { holdsKeys: reader.byte() === 1, config: readConfig(reader) };
  reader.end();
  return description;
}

export function encodeKeys({ keys, next, forgotten }: Keys): Uint8Array {
  const writer = new ByteWriter().byte(VERSION).number(next ?? 0);
  writeBallot(writer, forgotten);
  for (const key of keys) writer.text(key);
  return writer.finish();
}

/** @throws {PaxosError} `malformed`. */
export function decodeKeys(bytes: Uint8Array): Keys {
  const reader = readHeader(bytes);
  const next = reader.number();
  const forgotten = readBallot(reader);
  const keys: string[] = [];
  while (!reader.isAtEnd) keys.push(reader.text());
  return { keys, next: next === 0 ? undefined : next, forgotten };
}

function readHeader(bytes: Uint8Array): ByteReader {
  const reader = new ByteReader(bytes, malformed);
  const version = reader.byte();
  if (version === VERSION) return reader;
  throw malformed(`unsupported message version ${version}; expected ${VERSION}`);
}
