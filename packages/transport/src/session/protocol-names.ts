import { TransportError } from "../transport-error.ts";
import { MAX_NAME_BYTES, NAME, validate } from "../validate.ts";
import { FRAME, type Link } from "./frame.ts";

/**
 * The number of names that one side of a connection remembers. After that many, the numbers start
 * again at 0, and each name is sent again at its next use.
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

  /** @throws {TransportError} `invalid-option` if the name is invalid. */
  numberOf(protocol: string): number {
    return this.#numbers.get(protocol) ?? this.#assign(protocol);
  }

  #assign(protocol: string): number {
    validate.argument("protocol", protocol, NAME);
    if (this.#numbers.size === MAX_PROTOCOLS) this.#numbers.clear();
    const number = this.#numbers.size;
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
    if (this.#names.length === MAX_PROTOCOLS) this.#names.length = 0;
    if (number !== this.#names.length) {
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
