import { createHmac, hash, pbkdf2Sync, randomBytes, timingSafeEqual } from "node:crypto";

export const MECHANISMS: readonly string[] = ["PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512"];
const ITERATIONS = 4_096;
/** A client's first message, without channel binding. */
const FIRST = /^(?<header>[ny],(?:a=[^,]*)?,)(?<bare>n=(?<name>[^,]+),r=(?<nonce>[^,]+).*)$/s;
const FINAL = /^(?<signed>c=(?<binding>[^,]+),r=(?<nonce>[^,]+).*),p=(?<proof>[^,]+)$/s;

/** Handles one client message. Returns `next` if more must follow, and `undefined` on failure. */
export type SaslStep = (
  message: string,
) => { readonly response: string; readonly next?: SaslStep } | undefined;

/** Authenticates users by SASL PLAIN or SCRAM. */
export class Users {
  readonly #passwords: ReadonlyMap<string, string>;
  /** Replaces the password of unknown users, so that responses do not reveal which users exist. */
  readonly #secret = randomBytes(32).toString("hex");
  /** Salted passwords by digest and user name. */
  readonly #salted = new Map<string, Buffer>();

  constructor(passwords: Readonly<Record<string, string>>) {
    this.#passwords = new Map(Object.entries(passwords));
    for (const [name, password] of this.#passwords) {
      for (const bits of [256, 512]) {
        const salted = pbkdf2Sync(password, this.#saltOf(name), ITERATIONS, bits / 8, `sha${bits}`);
        this.#salted.set(`sha${bits} ${name}`, salted);
      }
    }
  }

  /** Returns the first step, or `undefined` for an unsupported mechanism. */
  start(mechanism: string): SaslStep | undefined {
    if (!MECHANISMS.includes(mechanism)) return undefined;
    return (message) =>
      mechanism === "PLAIN"
        ? this.#plain(message)
        : this.#scram(`sha${mechanism.slice(-3)}`, message);
  }

  /** RFC 4616. */
  #plain(message: string): ReturnType<SaslStep> {
    const [authorizationId, name = "", password = ""] = message.split("\0");
    const isCorrect = areSame(password, this.#passwords.get(name) ?? this.#secret);
    return isCorrect && (!authorizationId || authorizationId === name)
      ? { response: "" }
      : undefined;
  }

  /** RFC 5802. */
  #scram(digest: string, message: string): ReturnType<SaslStep> {
    const first = FIRST.exec(message)?.groups;
    if (!first) return undefined;
    const name = first["name"]!.replaceAll("=2C", ",").replaceAll("=3D", "=");
    const nonce = first["nonce"]! + randomBytes(18).toString("hex");
    const challenge = `r=${nonce},s=${this.#saltOf(name).toString("base64")},i=${ITERATIONS}`;
    const salted = this.#salted.get(`${digest} ${name}`) ?? this.#secret;
    const mac = (key: Buffer | string, text: string): Buffer =>
      createHmac(digest, key).update(text).digest();
    const next: SaslStep = (finalMessage) => {
      const final = FINAL.exec(finalMessage)?.groups;
      const binding = Buffer.from(first["header"]!).toString("base64");
      // Older versions of librdkafka prepend their own nonce a second time.
      if (
        !final ||
        ![nonce, first["nonce"]! + nonce].includes(final["nonce"]!) ||
        final["binding"] !== binding
      )
        return undefined;
      const authMessage = [first["bare"], challenge, final["signed"]].join();
      const clientKey = mac(salted, "Client Key");
      const signature = mac(hash(digest, clientKey, "buffer"), authMessage);
      const proof = Buffer.from(clientKey.map((byte, at) => byte ^ signature[at]!));
      if (!areSame(final["proof"]!, proof.toString("base64"))) return undefined;
      return { response: `v=${mac(mac(salted, "Server Key"), authMessage).toString("base64")}` };
    };
    return { response: challenge, next };
  }

  #saltOf(name: string): Buffer {
    return createHmac("sha256", this.#secret).update(name).digest();
  }
}

/** Compares in constant time. */
function areSame(one: string, other: string): boolean {
  return timingSafeEqual(hash("sha256", one, "buffer"), hash("sha256", other, "buffer"));
}
