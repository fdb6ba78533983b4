import { TransportError } from "../transport-error.ts";
import { MAX_NAME_BYTES } from "../validate.ts";

/** The version of the framing. Both sides must have the same. */
export const PROTOCOL_VERSION = 1;

/** The number of this release: 4 for 0.4.0. Each minor or major release adds one. */
export const RELEASE = 4;

/** The handshake rejects a peer whose `releaseOf` is lower. */
export const OLDEST_SUPPORTED_RELEASE = 3;

/** How often a node asks to hear from a peer that is working through its data. */
export const PROGRESS_INTERVAL_MS = 100;

/** The first bytes of every connection, in all protocol versions. */
const MAGIC: Uint8Array = new TextEncoder().encode("quorate\n");
const PREFIX_BYTES = MAGIC.length + 4;
const MAX_GREETING_BYTES = 4 * 1_024;

/**
 * The handshake message. The dialer sends its greeting first, and the listener responds with its
 * own.
 */
export interface Greeting {
  readonly version: number;
  /** The sender's `RELEASE`. Absent up to 0.3.0, so read it with `releaseOf`. */
  readonly release?: number;
  readonly clusterId: string;
  readonly from: string;
  /** The node ID that the sender expects at the other end. */
  readonly to: string;
  /** Set by a dialer that only queries the listener's ID. The listener then ignores `to`. */
  readonly identify?: boolean;
  /** Random ID of the sender's transport instance. Distinguishes two processes with one node ID. */
  readonly incarnation: string;
  /** Increases with each greeting of an incarnation, so that the newer connection is known. */
  readonly sequence: number;
  readonly maxMessageBytes: number;
  readonly streamWindowBytes: number;
  /** Whether the sender knows `TRACE` frames. */
  readonly acceptsTraces?: boolean;
  /**
   * Whether the sender counts the one-way frames that it handles, and reports that count unasked.
   * Every release from 0.2.0 on does, and 0.3.0 rejects a greeting without it.
   */
  readonly sendsReceipts?: boolean;
  /** How often the sender must hear from a peer that is reading its data. */
  readonly keepAliveMs?: number;
  /**
   * Asks the peer to report every `PROGRESS_INTERVAL_MS` while it reads the sender's data. Not set
   * by a sender that may exit while its kernel still has data to send: a report to the closed
   * socket would reset the connection and discard that data.
   */
  readonly wantsProgress?: boolean;
}

/**
 * The release number of a greeting's sender. The greetings of 0.2.0 and 0.3.0 are the same, so both
 * count as 3.
 */
export function releaseOf({ release, sendsReceipts }: Greeting): number {
  return release ?? (sendsReceipts === true ? 3 : 1);
}

/** Sent instead of a greeting to reject the connection. */
export interface Refusal {
  readonly version: number;
  /** Human-readable reason. */
  readonly refused: string;
  /** True if nothing is wrong and another connection between the two nodes is preferred. */
  readonly redundant: boolean;
  /** True if the dialer's certificate failed verification. */
  readonly tls?: boolean;
}

/**
 * The body is JSON, so that nodes of different protocol versions can read each other's refusals.
 */
export function encodeGreeting(greeting: Greeting | Refusal): Uint8Array {
  const text = Buffer.from(JSON.stringify(greeting));
  const bytes = Buffer.alloc(PREFIX_BYTES + text.length);
  bytes.set(MAGIC);
  bytes.writeUInt32LE(text.length, MAGIC.length);
  bytes.set(text, PREFIX_BYTES);
  return bytes;
}

export class GreetingDecoder {
  #bytes: Uint8Array = new Uint8Array(0);

  /**
   * Adds a chunk. Once the greeting is complete, returns it with the bytes that followed it.
   *
   * @throws {TransportError} `protocol-violation` as soon as the input cannot be a greeting.
   */
  push(chunk: Uint8Array): { greeting: Greeting | Refusal; rest: Uint8Array } | undefined {
    this.#bytes = Buffer.concat([this.#bytes, chunk]);
    const magic = this.#bytes.subarray(0, MAGIC.length);
    if (magic.some((byte, at) => byte !== MAGIC[at])) {
      throw violation(
        `its data starts with ${JSON.stringify(Buffer.from(magic).toString("latin1"))}`,
      );
    }
    if (this.#bytes.length < PREFIX_BYTES) return undefined;
    const length = Buffer.from(this.#bytes).readUInt32LE(MAGIC.length);
    if (length > MAX_GREETING_BYTES) throw violation(`its greeting has ${length} bytes`);
    const end = PREFIX_BYTES + length;
    if (this.#bytes.length < end) return undefined;
    const greeting = parseGreeting(this.#bytes.subarray(PREFIX_BYTES, end));
    return { greeting, rest: this.#bytes.subarray(end) };
  }
}

function parseGreeting(bytes: Uint8Array): Greeting | Refusal {
  let value: unknown;
  try {
    value = JSON.parse(Buffer.from(bytes).toString("utf8"));
  } catch {
    throw violation("its greeting is not JSON");
  }
  if (isRefusal(value) || (isGreeting(value) && !("refused" in value))) return value;
  throw violation("its greeting has a missing or invalid field");
}

function isRefusal(value: unknown): value is Refusal {
  const { refused } = (value ?? {}) as Partial<Refusal>;
  return typeof refused === "string";
}

function isGreeting(value: unknown): value is Greeting {
  const fields = (value ?? {}) as Partial<Greeting>;
  if (typeof fields.version !== "number") return false;
  // Another version may have other fields. Its version number is enough to reject it.
  if (fields.version !== PROTOCOL_VERSION) return true;
  const { clusterId, from, to, incarnation } = fields;
  const texts = [clusterId, from, to, incarnation];
  const { sequence, maxMessageBytes, streamWindowBytes, keepAliveMs = 0, release = 0 } = fields;
  const numbers = [sequence, maxMessageBytes, streamWindowBytes, keepAliveMs, release];
  return (
    texts.every((text) => typeof text === "string" && text.length > 0) &&
    Buffer.byteLength(from as string) <= MAX_NAME_BYTES &&
    numbers.every((number) => Number.isSafeInteger(number) && (number as number) >= 0)
  );
}

function violation(reason: string): TransportError {
  return new TransportError(
    "protocol-violation",
    `the other side is not a Quorate node: ${reason}`,
  );
}
