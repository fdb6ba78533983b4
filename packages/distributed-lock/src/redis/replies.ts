/**
 * Parses the replies of the scripts. Client options change how they arrive: a type mapping of
 * node-redis can turn strings into buffers, and both libraries can return integers as strings.
 */
import { describeValue } from "@quorate/runtime/options/internal";
import { permitsPrefix } from "../core/admission.ts";
import type {
  Admission,
  Contender,
  ContenderKey,
  ContenderStatus,
  Role,
} from "../store/coordination-store.ts";
import { StoreError } from "../store/store-error.ts";
import type { Presence } from "./shared-polls.ts";

export const ROLE_LETTERS: Readonly<Record<Role, string>> = { exclusive: "x", shared: "s" };

const REF = /^(\d+):([xs]):(.+)$/;

export function parseString(reply: unknown): string {
  if (typeof reply === "string") return reply;
  if (Buffer.isBuffer(reply)) return reply.toString();
  throw unexpected("a string", reply);
}

function parseArray(reply: unknown): readonly unknown[] {
  if (Array.isArray(reply)) return reply;
  throw unexpected("an array", reply);
}

export function parseStrings(reply: unknown): string[] {
  return parseArray(reply).map(parseString);
}

export function parseJoin(reply: unknown): ContenderStatus | "refused" {
  const [ref, ...ahead] = parseStrings(reply);
  return ref === undefined ? "refused" : { token: parseRef(ref).token, ref, ahead };
}

/** Parses the reply to a burst of `count` joins, which may end with a semaphore's holders. */
export function parseBurst(reply: unknown, count: number): (ContenderStatus | "refused")[] {
  const replies = parseArray(reply);
  const holders = parseHolders(replies[count] ?? "");
  return replies.slice(0, count).map((each) => {
    const joined = parseJoin(each);
    if (joined === "refused") return joined;
    const at = holders.indexOf(joined.ref);
    return at === -1 ? joined : { ...joined, alongside: holders.slice(at + 1) };
  });
}

/**
 * Parses the reply to `joinIfFree` or `joinAll`. It is empty if the join was refused, `["busy"]`,
 * or two space-separated lists: the holders of a semaphore, and one token per place.
 */
export function parseAdmissions(
  reply: unknown,
  places: readonly ContenderKey[],
): readonly Admission[] | "busy" | "refused" {
  const [first, tokens] = parseStrings(reply);
  if (tokens === undefined) return first === undefined ? "refused" : "busy";
  const holders = parseHolders(first);
  return tokens.split(" ").map((token, at) => {
    const { role, id } = places[at]!;
    const ref = `${token}:${ROLE_LETTERS[role]}:${id}`;
    // The holders include the contender itself only if the request was repeated.
    return { token: BigInt(token), ref, alongside: holders.slice(holders.indexOf(ref) + 1) };
  });
}

/** Returns the refs, newest first. One string is much cheaper to transfer than an array. */
function parseHolders(reply: unknown): readonly string[] {
  const text = parseString(reply);
  return text === "" ? [] : text.split(" ").toReversed();
}

/** Parses the reply of `PERMIT_FRONT`, in which the word `known` stands for all of `known`. */
export function parseFront(
  reply: unknown,
  queue: string,
  known: readonly Contender[],
): Contender[] {
  const text = parseString(reply);
  if (text === "") return [];
  return text.split(" ").flatMap((entry) => {
    if (entry === "known") return known;
    const [permits, ref] = parsePair(entry);
    return toContender(queue, ref, permitsPrefix(parseInteger(permits), ""));
  });
}

export function toContender(queue: string, ref: string, metadata: string): Contender {
  const { token, role, id, sessionId } = parseRef(ref);
  return { queue, token, role, id, sessionId, ref, metadata };
}

export function parsePresence(reply: unknown, expected: readonly string[]): Presence {
  const [validMs, actual] = parseArray(reply);
  const refs = new Set(actual === undefined ? expected : parseHolders(actual));
  return { refs, validMs: parseInteger(validMs) };
}

export function parseInteger(reply: unknown): number {
  const value = typeof reply === "string" && reply !== "" ? Number(reply) : reply;
  if (typeof value === "number" && Number.isInteger(value)) return value;
  throw unexpected("an integer", reply);
}

/** Parses a reply that starts with the eviction policy. */
export function parseWithPolicy(reply: unknown): readonly [string, ...string[]] {
  const [policy = "", ...rest] = parseStrings(reply);
  if (/^[\w-]+$/.test(policy)) return [policy, ...rest];
  throw unexpected("an eviction policy", reply);
}

/** Splits an entry or a place at its first line break. */
export function parsePair(text: string): [string, string] {
  const end = text.indexOf("\n");
  if (end < 0) throw unexpected("two lines", text);
  return [text.slice(0, end), text.slice(end + 1)];
}

function parseRef(ref: string): Pick<Contender, "token" | "role" | "id" | "sessionId"> {
  const [, token, role, id] = REF.exec(ref) ?? [];
  if (token === undefined || id === undefined) throw unexpected("a contender's ref", ref);
  const dot = id.indexOf(".");
  return {
    token: BigInt(token),
    role: role === "s" ? "shared" : "exclusive",
    id,
    sessionId: dot < 0 ? id : id.slice(0, dot),
  };
}

function unexpected(expected: string, reply: unknown): StoreError {
  return new StoreError(
    "unsupported",
    `expected ${expected} from Redis, but the client returned ${describeValue(reply)}; check ` +
      "that the client does not transform replies and that only locks use the store's prefix",
  );
}
