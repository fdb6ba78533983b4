import { TransportError } from "../transport-error.ts";
import { MAX_NAME_BYTES, NAME, validate } from "../validate.ts";
import { FRAME, type Link } from "./frame.ts";

/**
 * Maximum number of protocols that one side can use during a connection's lifetime. This is enough
 * for about 3,000 replicated log groups.
 */
const MAX_PROTOCOLS = 16_384;

const encoder = new TextEncoder();
const decoder = new TextDecoder("utf-8", { fatal: true });

/** Assigns numbers to the protocols that this side uses on one connection. */
export class OutgoingNames {
  readonly #link: Link;
  readonly #numbers = new Map<string, number>();

  constructor(link: Link) {
    this.#link = link;
  }

  /** @throws {TransportError} `invalid-option` if the name is invalid or there are too many. */
  numberOf(protocol: string): number {
    return this.#numbers.get(protocol) ?? this.#assign(protocol);
  }

  #assign(protocol: string): number {
    validate.argument("protocol", protocol, NAME);
    const number = this.#numbers.size;
    if (number === MAX_PROTOCOLS) {
      throw new TransportError("invalid-option", `more than ${MAX_PROTOCOLS} protocols are in use`);
    }
    this.#numbers.set(protocol, number);
    this.#link.push(FRAME.NAME, number, 0, encoder.encode(protocol));
    return number;
  }
}

/** The protocol numbers that the peer has assigned on one connection. */
export class IncomingNames {
  readonly #names: string[] = [];

  /** @throws {TransportError} `protocol-violation`. */
  register(number: number, name: Uint8Array): void {
    if (number !== this.#names.length || number >= MAX_PROTOCOLS) {
      throw new TransportError("protocol-violation", `unexpected protocol number ${number}`);
    }
    if (name.length < 1 || name.length > MAX_NAME_BYTES) {
      throw new TransportError("protocol-violation", `a protocol name has ${name.length} bytes`);
    }
    try {
      this.#names.push(decoder.decode(name));
    } catch (cause) {
      throw new TransportError("protocol-violation", "a protocol name is not UTF-8", { cause });
    }
  }

  /** @throws {TransportError} `protocol-violation`. */
  nameOf(number: number): string {
    const name = this.#names[number];
    if (name !== undefined) return name;
    throw new TransportError("protocol-violation", `unknown protocol number ${number}`);
  }
}
