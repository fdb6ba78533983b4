/** The requests that a node handles, and their responses. */
import { unsupportedRelease } from "@quorate/runtime/internal";
import { describeValue, is } from "@quorate/runtime/options/internal";
import type { CopySource } from "./core/full-copy.ts";
import type { Page } from "./core/page.ts";
import type { SeenState } from "./core/seen.ts";
import type { Change, Context, Dot, Versions } from "./core/versions.ts";
import {
  parseBytes,
  parseNumber,
  parseString,
  parseChanges,
  parseContext,
  parseDot,
  parseObject,
  parseSeen,
  parseSiblings,
} from "./encoded-changes.ts";
import { LeaderlessError, validateData } from "./leaderless-error.ts";

export function protocolOf(store = "store"): string {
  return `quorate/leaderless/${store}`;
}

/** The sender's store. Every message of a node has these fields, except in release 0.3.0. */
export interface Origin {
  /** Absent until the store has an ID. A read repair has the ID of the nodes that were read. */
  readonly clusterId?: number | undefined;
  /** Number of nodes in the sender's list. */
  readonly nodes?: number | undefined;
}

/** The part of a response that decides whether it counts toward a read quorum. */
export interface Standing extends Origin {
  readonly recovering: boolean;
}

/** The encodings that a requester accepts in the response. */
export interface Accepts {
  readonly deflate?: boolean;
  /** The requester's maximum message size. A response omits values that would not fit. */
  readonly maxBytes: number;
}

export interface WriteRequest {
  readonly kind: "write";
  readonly key: string;
  /** Undefined for a deletion. */
  readonly value: Uint8Array | undefined;
  readonly context: Context;
  /** Number of disks to wait for. */
  readonly copies: number;
  /** Also waits for a majority of the nodes in the receiver's list. */
  readonly needsMajority: boolean;
  readonly timeoutMs: number;
}

/** Requests a page of all keys. `after` is empty on the first page. */
export interface CopyRequest extends Accepts {
  readonly kind: "copy";
  readonly after: string;
  /** Continues after `after` even if that is the empty key. */
  readonly resume?: boolean;
  /** Asks for empty values, to list keys. */
  readonly keysOnly?: boolean | undefined;
  /**
   * Limits the node's wait for its disk. The node must enforce this, because the requester cannot
   * tell a slow disk from a slow link.
   */
  readonly diskTimeoutMs?: number | undefined;
}

export type Request =
  | ({ readonly kind: "get"; readonly key: string } & Accepts)
  | WriteRequest
  /** Replicates changes. The node responds when they are on its disk. */
  | { readonly kind: "take"; readonly changes: readonly Change[] }
  /** Requests the changes that `seen` does not include. */
  | ({ readonly kind: "missing"; readonly seen: SeenState } & Accepts)
  | CopyRequest
  /** Requests a value that a response omitted. */
  | {
      readonly kind: "value";
      readonly key: string;
      readonly dot: Dot;
      /** Asks for one page of the value, from this byte, instead of the whole value. */
      readonly offset?: number | undefined;
      /** Limits that page to fewer bytes than usual. */
      readonly maxBytes?: number | undefined;
    }
  /** `isEmpty`: the requester is a node that has seen no write. */
  | { readonly kind: "status"; readonly isEmpty: boolean };

export interface GetResponse extends Versions, Standing {}

export type WriteResponse =
  | ({ readonly kind: "written"; readonly copies: number } & Origin)
  /** Nothing was written. `isTooLarge`: the value alone exceeds the limit for a key. */
  | { readonly kind: "full"; readonly isTooLarge?: boolean };

export interface MissingResponse extends CopySource {
  /** The writes that the responding node has seen. */
  readonly seen: SeenState;
  /** Undefined if the requester needs a full copy. */
  readonly changes: readonly Change[] | undefined;
  readonly isLast: boolean;
  readonly recovering: boolean;
}

export interface CopyResponse extends Page, CopySource {
  /** The source's clock when it read the page. */
  readonly clock: Context;
}

/** A page of keys with empty values. */
export type KeysResponse = Omit<CopyResponse, "evictions">;

export interface StatusResponse extends Standing {
  readonly incarnation: string;
  readonly seen: SeenState;
  /** Number of keys. */
  readonly size: number;
}

const WRITTEN = is.oneOf("written");

/** @throws {LeaderlessError} `invalid-data`, like the other parsers. */
export function parseRequest(message: unknown, from: string): Request {
  const fields = parseObject("a request", message);
  const { kind, deflate, maxBytes, value, diskTimeoutMs, offset } = fields;
  const accepts = (): Accepts => {
    if (maxBytes === undefined) throw unsupportedPeer(from);
    return { deflate: deflate === true, maxBytes: parseNumber("maxBytes", maxBytes) };
  };
  switch (kind) {
    case "get":
      return { kind, key: parseKey(fields["key"]), ...accepts() };
    case "write":
      return {
        kind,
        key: parseKey(fields["key"]),
        value: value === undefined ? undefined : parseBytes("value", value),
        context: parseContext(fields["context"]),
        copies: parseNumber("copies", fields["copies"]),
        needsMajority: fields["needsMajority"] === true,
        timeoutMs: parseNumber("timeoutMs", fields["timeoutMs"]),
      };
    case "take":
      return { kind, changes: parseChanges(fields["changes"]) };
    case "missing":
      return { kind, ...accepts(), seen: parseSeen(fields["seen"]) };
    case "copy":
      return {
        kind,
        after: parseKey(fields["after"]),
        resume: fields["resume"] === true,
        keysOnly: fields["keysOnly"] === true,
        diskTimeoutMs: typeof diskTimeoutMs === "number" ? diskTimeoutMs : undefined,
        ...accepts(),
      };
    case "value":
      return {
        kind,
        key: parseKey(fields["key"]),
        dot: parseDot(fields["dot"]),
        offset: offset === undefined ? undefined : parseNumber("offset", offset),
        maxBytes: maxBytes === undefined ? undefined : parseNumber("maxBytes", maxBytes),
      };
    case "status":
      return { kind, isEmpty: fields["isEmpty"] === true };
    default:
      throw new LeaderlessError("invalid-data", `unknown request kind ${describeValue(kind)}`);
  }
}

export function parseOrigin(message: unknown): Origin {
  const { clusterId, nodes } = parseObject("a message", message);
  return {
    clusterId: clusterId === undefined ? undefined : parseNumber("clusterId", clusterId),
    nodes: nodes === undefined ? undefined : parseNumber("nodes", nodes),
  };
}

export function parseGetResponse(message: unknown): GetResponse {
  const { siblings, context, recovering } = parseObject("a response", message);
  return {
    siblings: parseSiblings(siblings, true),
    context: parseContext(context),
    recovering: recovering === true,
    ...parseOrigin(message),
  };
}

export function parseWriteResponse(message: unknown): WriteResponse {
  const { kind, copies, isTooLarge } = parseObject("a response", message);
  if (kind === "full") return { kind, isTooLarge: isTooLarge === true };
  validateData.argument("kind", kind, WRITTEN);
  return { kind: "written", copies: parseNumber("copies", copies), ...parseOrigin(message) };
}

export function parseMissingResponse(message: unknown, from: string): MissingResponse {
  const fields = parseObject("a response", message);
  const { seen, changes, isLast, recovering } = fields;
  return {
    seen: parseSeen(seen),
    changes: changes === undefined ? undefined : parseChanges(changes, true),
    isLast: isLast === true,
    ...parseCopySource(fields, from),
    recovering: recovering === true,
  };
}

export function parseCopyResponse(message: unknown, from: string): CopyResponse {
  const fields = parseObject("a response", message);
  const { changes, isLast, clock } = fields;
  return {
    changes: parseChanges(changes, true),
    isLast: isLast === true,
    ...parseCopySource(fields, from),
    clock: parseContext(clock),
  };
}

export function parseKeysResponse(message: unknown): KeysResponse {
  const { changes, isLast, incarnation, clock } = parseObject("a response", message);
  return {
    changes: parseChanges(changes, true),
    isLast: isLast === true,
    incarnation: parseString("incarnation", incarnation),
    clock: parseContext(clock),
  };
}

export function parseStatusResponse(message: unknown): StatusResponse {
  const fields = parseObject("a response", message);
  return {
    incarnation: parseString("incarnation", fields["incarnation"]),
    recovering: fields["recovering"] === true,
    ...parseOrigin(message),
    seen: parseSeen(fields["seen"]),
    size: parseNumber("size", fields["size"]),
  };
}

/** A number stands for its decimal string, because JavaScript programs use numeric IDs as keys. */
function parseKey(key: unknown): string {
  return typeof key === "number" ? String(key) : parseString("key", key);
}

function parseCopySource(
  { incarnation, evictions }: Readonly<Record<string, unknown>>,
  from: string,
): CopySource {
  if (incarnation === undefined || evictions === undefined) throw unsupportedPeer(from);
  return {
    incarnation: parseString("incarnation", incarnation),
    evictions: parseNumber("evictions", evictions),
  };
}

/** The error for a message that lacks something which every supported release sends. */
export function unsupportedPeer(peer: string): LeaderlessError {
  return new LeaderlessError("invalid-data", unsupportedRelease(`"${peer}"`));
}
