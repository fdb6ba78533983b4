import { isIP } from "node:net";
import { generate } from "selfsigned";

/** TLS credentials in PEM format. */
export interface TestCertificate {
  readonly ca: string;
  readonly cert: string;
  readonly key: string;
}

/** A throwaway certificate authority for one test. */
export interface TestAuthority {
  /** Issues a certificate for a DNS name or an IP address. By default it is valid for a year. */
  issue(
    name: string,
    validity?: { readonly from: Date; readonly to: Date },
    usage?: "serverAuth" | "clientAuth",
  ): Promise<TestCertificate>;
}

export async function createAuthority(): Promise<TestAuthority> {
  const ca = await generate([{ name: "commonName", value: "a test's authority" }], {
    keyType: "ec",
    algorithm: "sha256",
    extensions: [
      { name: "basicConstraints", cA: true, critical: true },
      { name: "keyUsage", keyCertSign: true, digitalSignature: true, critical: true },
    ],
  });
  return {
    async issue(name, validity, usage) {
      const node = await generate([{ name: "commonName", value: name }], {
        keyType: "ec",
        algorithm: "sha256",
        ...(validity && { notBeforeDate: validity.from, notAfterDate: validity.to }),
        ca: { key: ca.private, cert: ca.cert },
        extensions: [
          { name: "subjectAltName", altNames: [subject(name)] },
          ...(usage ? [{ name: "extKeyUsage" as const, [usage]: true }] : []),
        ],
      });
      return { ca: ca.cert, cert: node.cert, key: node.private };
    },
  };
}

function subject(name: string): { type: 2; value: string } | { type: 7; ip: string } {
  return isIP(name) ? { type: 7, ip: name } : { type: 2, value: name };
}
