// The same library as in `cluster`, because two major versions of it fail in one thread.
import "reflect-metadata"; // oxlint-disable-line import/no-unassigned-import
import { KeyObject, type webcrypto } from "node:crypto";
import { isIP } from "node:net";
import * as x509 from "@peculiar/x509";

const ALGORITHM = { name: "ECDSA", namedCurve: "P-256", hash: "SHA-256" };
const YEAR_MS = 365 * 86_400_000;

/** TLS credentials in PEM format. */
export interface TestCertificate {
  readonly ca: string;
  readonly cert: string;
  readonly key: string;
}

interface Validity {
  readonly from: Date;
  readonly to: Date;
}

interface Identity {
  readonly commonName: string;
  readonly cert: string;
  readonly key: webcrypto.CryptoKey;
}

/** A throwaway certificate authority for one test. */
export interface TestAuthority {
  /** Issues a certificate for a DNS name or an IP address. By default it is valid for a year. */
  issue(
    name: string,
    validity?: Validity,
    usage?: "serverAuth" | "clientAuth",
  ): Promise<TestCertificate>;
  /** Issues a certificate whose subject has the organizational unit `quorate-ROLE`. */
  issueFor(role: "member" | "operator" | "client", name: string): Promise<TestCertificate>;
  /** Creates an intermediate authority. The certificates that it issues include their chain. */
  intermediate(validity?: Validity): Promise<TestAuthority>;
}

/** Creates a root authority. By default it is valid for a year. */
export function createAuthority(validity?: Validity): Promise<TestAuthority> {
  return authority("a test's authority", validity);
}

async function authority(
  commonName: string,
  period?: Validity,
  parent?: Identity & { readonly root: string; readonly chain: string },
): Promise<TestAuthority> {
  const { keyCertSign, digitalSignature } = x509.KeyUsageFlags;
  const ca = await generate(commonName, period, parent, [
    new x509.BasicConstraintsExtension(true, undefined, true),
    new x509.KeyUsagesExtension(keyCertSign | digitalSignature, true),
  ]);
  const root = parent?.root ?? ca.cert;
  const chain = parent ? `\n${ca.cert}${parent.chain}` : "";
  const issue = async (
    name: string,
    validity?: Validity,
    usage?: "serverAuth" | "clientAuth",
    unit?: string,
  ): Promise<TestCertificate> => {
    const extensions = [
      new x509.SubjectAlternativeNameExtension([{ type: isIP(name) ? "ip" : "dns", value: name }]),
      ...(usage ? [new x509.ExtendedKeyUsageExtension([x509.ExtendedKeyUsage[usage]])] : []),
    ];
    const node = await generate(name, validity, ca, extensions, unit);
    const key = KeyObject.from(node.key).export({ type: "pkcs8", format: "pem" });
    return { ca: root, cert: node.cert + chain, key };
  };
  return {
    intermediate: (validity) =>
      authority(`intermediate of ${commonName}`, validity, { ...ca, root, chain }),
    issue: (name, validity, usage) => issue(name, validity, usage),
    issueFor: (role, name) => issue(name, undefined, undefined, `quorate-${role}`),
  };
}

/** Creates a key and its certificate, which is self-signed without an `issuer`. */
async function generate(
  commonName: string,
  validity: Validity | undefined,
  issuer: Identity | undefined,
  extensions: x509.Extension[],
  unit?: string,
): Promise<Identity> {
  const keys = await crypto.subtle.generateKey(ALGORITHM, true, ["sign", "verify"]);
  const certificate = await x509.X509CertificateGenerator.create({
    subject: [...(unit ? [{ OU: [unit] }] : []), { CN: [commonName] }],
    issuer: [{ CN: [issuer?.commonName ?? commonName] }],
    notBefore: validity?.from ?? new Date(),
    notAfter: validity?.to ?? new Date(Date.now() + YEAR_MS),
    signingAlgorithm: ALGORITHM,
    publicKey: keys.publicKey,
    signingKey: issuer?.key ?? keys.privateKey,
    extensions,
  });
  return { commonName, cert: certificate.toString("pem"), key: keys.privateKey };
}
