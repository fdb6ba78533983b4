// Parses requests. A write is parsed before it is proposed, and again on each node that applies it.
import { type Acl, readAcl } from "../core/acl.ts";
import { OPCODE } from "./codes.ts";
import type { Reader } from "./jute.ts";

/** A change of one znode, alone or as part of a multi. `type` is the opcode of its result. */
export type Change = { readonly type: number; readonly path: string } & (
  | {
      readonly kind: "create";
      readonly data: string | null;
      readonly acl: Acl;
      readonly flags: number;
    }
  | { readonly kind: "setData"; readonly data: string | null; readonly version: number }
  | { readonly kind: "setAcl"; readonly acl: Acl; readonly version: number }
  | { readonly kind: "delete" | "check"; readonly version: number }
);

/** A request that goes through the log. */
export type Write =
  | Change
  | { readonly kind: "multi"; readonly changes: readonly Change[] }
  | { readonly kind: "sync"; readonly path: string }
  | { readonly kind: "closeSession" };

export interface NodeRead {
  readonly kind: "node";
  readonly type: number;
  readonly path: string;
  readonly watch: boolean;
}

/** The watches that a client had on its previous connection. */
export interface SetWatches {
  readonly kind: "setWatches";
  /** The last zxid that the client has seen. */
  readonly zxid: number;
  /** By kind: data, existence, children, and for `setWatches2` also persistent and recursive. */
  readonly paths: readonly (readonly string[])[];
}

/** A request that the client's node serves by itself. */
export type Read =
  | NodeRead
  | SetWatches
  | { readonly kind: "multiRead"; readonly reads: readonly NodeRead[] }
  | {
      readonly kind: "addWatch" | "checkWatches" | "removeWatches";
      readonly path: string;
      readonly mode: number;
    }
  | { readonly kind: "getEphemerals"; readonly prefix: string }
  | { readonly kind: "whoAmI" };

export interface Handshake {
  readonly lastZxid: number;
  readonly timeoutMs: number;
  /** 0 for a new session. */
  readonly session: number;
  readonly password: string;
  /** Older clients omit this field, and do not expect it in the response. */
  readonly hasReadOnlyField: boolean;
}

const MULTI_READS: ReadonlySet<number> = new Set([OPCODE.getData, OPCODE.getChildren]);

export function parseHandshake(input: Reader): Handshake {
  input.int(); // The protocol version, which is always 0.
  return {
    lastZxid: input.long(),
    timeoutMs: input.int(),
    session: input.long(),
    password: input.data() ?? "",
    hasReadOnlyField: !input.isAtEnd,
  };
}

/** Returns undefined unless the request is a supported write. @throws {KeeperError} `corrupt`. */
export function parseWrite(type: number, input: Reader): Write | undefined {
  switch (type) {
    case OPCODE.multi: {
      const changes = parseParts(input, (part) =>
        part === OPCODE.setAcl ? undefined : parseChange(part, input),
      );
      return changes && { kind: "multi", changes };
    }
    case OPCODE.sync:
      return { kind: "sync", path: input.text() };
    case OPCODE.closeSession:
      return { kind: "closeSession" };
    default:
      return type === OPCODE.check ? undefined : parseChange(type, input);
  }
}

function parseChange(type: number, input: Reader): Change | undefined {
  switch (type) {
    case OPCODE.create:
    case OPCODE.create2:
    case OPCODE.createContainer:
      return {
        kind: "create",
        type: type === OPCODE.create ? type : OPCODE.create2,
        path: input.text(),
        data: input.data(),
        acl: readAcl(input),
        flags: input.int(),
      };
    case OPCODE.setData:
      return {
        kind: "setData",
        type,
        path: input.text(),
        data: input.data(),
        version: input.int(),
      };
    case OPCODE.setAcl:
      return {
        kind: "setAcl",
        type,
        path: input.text(),
        acl: readAcl(input),
        version: input.int(),
      };
    case OPCODE.delete:
      return { kind: "delete", type, path: input.text(), version: input.int() };
    case OPCODE.check:
      return { kind: "check", type, path: input.text(), version: input.int() };
    default:
      return undefined;
  }
}

/** Returns undefined unless the request is a supported read. @throws {KeeperError} `corrupt`. */
export function parseRead(type: number, input: Reader): Read | undefined {
  const paths = (): string[] => input.list(() => input.text());
  switch (type) {
    case OPCODE.exists:
    case OPCODE.getData:
    case OPCODE.getChildren:
    case OPCODE.getChildren2:
      return { kind: "node", type, path: input.text(), watch: input.boolean() };
    case OPCODE.getAcl:
    case OPCODE.getAllChildrenNumber:
      return { kind: "node", type, path: input.text(), watch: false };
    case OPCODE.multiRead: {
      // ZooKeeper ignores the watch flag of a part.
      const reads = parseParts(input, (part) =>
        MULTI_READS.has(part)
          ? { ...(parseRead(part, input) as NodeRead), watch: false }
          : undefined,
      );
      return reads && { kind: "multiRead", reads };
    }
    case OPCODE.setWatches:
    case OPCODE.setWatches2: {
      const length = type === OPCODE.setWatches ? 3 : 5;
      return { kind: "setWatches", zxid: input.long(), paths: Array.from({ length }, paths) };
    }
    case OPCODE.addWatch:
      return { kind: "addWatch", path: input.text(), mode: input.int() };
    case OPCODE.checkWatches:
      return { kind: "checkWatches", path: input.text(), mode: input.int() };
    case OPCODE.removeWatches:
      return { kind: "removeWatches", path: input.text(), mode: input.int() };
    case OPCODE.getEphemerals:
      return { kind: "getEphemerals", prefix: input.text() };
    case OPCODE.whoAmI:
      return { kind: "whoAmI" };
    default:
      return undefined;
  }
}

/** Each part has a header: its opcode, whether it ends the list, and an unused error. */
function parseParts<T>(input: Reader, parsePart: (type: number) => T | undefined): T[] | undefined {
  for (const parts: T[] = []; ;) {
    const type = input.int();
    const isEnd = input.boolean();
    input.int();
    if (isEnd) return parts;
    const part = parsePart(type);
    if (!part) return undefined;
    parts.push(part);
  }
}
