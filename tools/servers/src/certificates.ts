import { isIP } from "node:net";
import { generate } from "selfsigned";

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

/** A throwaway certificate authority for one test. */
export interface TestAuthority {
  /** Issues a certificate for a DNS name or an IP address. By default it is valid for a year. */
  issue(
    name: string,
    validity?: Validity,
    usage?: "serverAuth" | "clientAuth",
  ): Promise<TestCertificate>;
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
  parent?: { key: string; cert: string; root: string; chain: string },
): Promise<TestAuthority> {
  const ca = await generate([{ name: "commonName", value: commonName }], {
    ...(period && { notBeforeDate: period.from, notAfterDate: period.to }),
    ...(parent && { ca: parent }),
    keyType: "ec",
    algorithm: "sha256",
    extensions: [
      { name: "basicConstraints", cA: true, critical: true },
      { name: "keyUsage", keyCertSign: true, digitalSignature: true, critical: true },
    ],
  });
  const root = parent?.root ?? ca.cert;
  const chain = parent ? `\n${ca.cert}${parent.chain}` : "";
  return {
    intermediate: (validity) =>
      authority(`intermediate of ${commonName}`, validity, {
        key: ca.private,
        cert: ca.cert,
        root,
        chain,
      }),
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
      return { ca: root, cert: node.cert + chain, key: node.private };
    },
  };
}

function subject(name: string): { type: 2; value: string } | { type: 7; ip: string } {
  return isIP(name) ? { type: 7, ip: name } : { type: 2, value: name };
}
