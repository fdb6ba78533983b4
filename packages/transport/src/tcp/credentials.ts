import { constants, createPrivateKey, X509Certificate } from "node:crypto";
import type { SecureContext, SecureContextOptions } from "node:tls";
import { is, required, type Rule, secret } from "@quorate/runtime/options/internal";
import { TransportError } from "../transport-error.ts";
import { expiryMs, isSignedBy, nameProblem, subjectOf, validityProblem } from "./certificate.ts";

/** Credentials for mutual TLS, as PEM contents (not file paths). */
export interface TlsOptions {
  /** One or more CA certificates. The other side's certificate must be signed by one of them. */
  readonly ca: string | Uint8Array;
  /**
   * This node's certificate, followed by any intermediate certificates. The node ID must be its
   * common name or one of its DNS alternative names. If the ID has the form `host:port`, a
   * certificate for that host is enough. An ID from `createClientId` works with any certificate,
   * and is the only kind for one with `OU=quorate-client` or `OU=quorate-operator`.
   */
  readonly cert: string | Uint8Array;
  /** The unencrypted private key of `cert`. */
  readonly key: string | Uint8Array;
}

/** The object identifiers of `serverAuth` and `clientAuth` (RFC 5280). */
const NODE_USAGES = ["1.3.6.1.5.5.7.3.1", "1.3.6.1.5.5.7.3.2"];

const PEM: Rule = { ...is.either(is.string, is.bytes), expected: "a PEM string or Uint8Array" };
const PEM_CERTIFICATE = /-----BEGIN [A-Z0-9 ]*CERTIFICATE-----[^-]*(-----END [A-Z0-9 ]*-----)?/g;

/** All fields are secret, because a key may have been passed in the wrong field. */
export const TLS_RULE: Rule = secret(
  is.options<TlsOptions>({ ca: required(PEM), cert: required(PEM), key: required(PEM) }),
);

/** Parsed and validated TLS options. */
export class Credentials {
  /** This node's own certificate. */
  readonly certificate: X509Certificate;
  /** Shared by all outgoing connections. */
  readonly secureContext: SecureContext;
  /** The same settings for a TLS server, which cannot be given a `SecureContext`. */
  readonly serverOptions: SecureContextOptions;
  /** The certificates whose expiry stops new connections: `certificate`, its issuers and a CA. */
  readonly required: readonly X509Certificate[];
  /**
   * Why a peer with the same `ca` would reject this certificate, if it would. This is not an error,
   * because a peer with other settings may still accept it.
   */
  readonly flaw: string | undefined;
  readonly #chain: readonly X509Certificate[];

  /** @throws {TransportError} `invalid-option`. The message never quotes the input. */
  constructor({ ca, cert, key }: TlsOptions) {
    const pem = { ca: Buffer.from(ca), cert: Buffer.from(cert), key: Buffer.from(key) };
    // Node.js silently ignores a `ca` that it cannot parse, and a key of another type than `cert`.
    const trusted = parseCertificates("tls.ca", pem.ca);
    trusted.sort((a, b) => expiryMs(b) - expiryMs(a));
    const chain = parseCertificates("tls.cert", pem.cert);
    const privateKey = orInvalid(
      "tls.key must contain an unencrypted private key in PEM format",
      () => createPrivateKey(pem.key),
    );
    if (!chain[0].checkPrivateKey(privateKey)) {
      throw new TransportError("invalid-option", "tls.key is not the private key of tls.cert");
    }
    this.certificate = chain[0];
    // Renegotiation could replace a peer's certificate after it was verified.
    const options = { ...pem, secureOptions: constants.SSL_OP_NO_RENEGOTIATION };
    const { createSecureContext } = process.getBuiltinModule("node:tls");
    this.secureContext = orInvalid("OpenSSL rejects tls", () => createSecureContext(options));
    this.serverOptions = options;
    this.#chain = chain;
    const path = new Set([chain[0]]);
    // The loop also visits the issuers that it adds. Like OpenSSL, it prefers trusted ones.
    for (const link of path) {
      path.add([...trusted, ...chain].find((issuer) => isSignedBy(link, issuer)) ?? link);
    }
    // Without a path to a trusted root, the CA that expires last stands in for the root.
    const isSigned = trusted.some((root) => path.has(root) && isSignedBy(root, root));
    this.required = [...(isSigned ? path : path.add(trusted[0]))];
    const name = `the certificate for ${subjectOf(chain[0])}`;
    // Despite its type, it is undefined for a certificate that does not restrict its usage.
    const keyUsage = chain[0].keyUsage ?? NODE_USAGES;
    if (!isSigned) {
      this.flaw = `tls.ca did not sign ${name}, or its chain is incomplete`;
    } else if (NODE_USAGES.some((usage) => !keyUsage.includes(usage))) {
      this.flaw = `${name} does not have extendedKeyUsage=serverAuth,clientAuth`;
    } else {
      this.flaw = this.required.map(validityProblem).find((problem) => problem !== undefined);
    }
  }

  /** Describes the first certificate in `cert` that is expired or not yet valid. */
  validityProblem(): string | undefined {
    return this.#chain.map(validityProblem).find((problem) => problem !== undefined);
  }
}

/**
 * Explains why `tls.cert` is not valid for a node ID, or returns undefined if it is.
 *
 * @throws {TransportError} `invalid-option` if the credentials are unusable.
 */
export function describeWrongName(tls: TlsOptions, nodeId: string): string | undefined {
  return nameProblem(new Credentials(tls).certificate, nodeId);
}

function parseCertificates(name: string, pem: Buffer): [X509Certificate, ...X509Certificate[]] {
  const [first, ...rest] = (pem.toString().match(PEM_CERTIFICATE) ?? []).map((block) =>
    orInvalid(`${name} contains a corrupt certificate`, () => new X509Certificate(block)),
  );
  if (first) return [first, ...rest];
  const message = `${name} contains no certificate in PEM format; pass the file's contents, not its path`;
  throw new TransportError("invalid-option", message);
}

function orInvalid<T>(problem: string, parse: () => T): T {
  try {
    return parse();
  } catch (cause) {
    const { code = "no error code" } = cause as NodeJS.ErrnoException;
    throw new TransportError("invalid-option", `${problem} (${code})`, { cause });
  }
}
