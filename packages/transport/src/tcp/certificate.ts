import { X509Certificate } from "node:crypto";
import { isIP, type Socket } from "node:net";
import type { DetailedPeerCertificate, TLSSocket } from "node:tls";
import type { NodeId } from "../transport.ts";
import { type TcpAddress, tryParseAddress } from "./address.ts";
import { isClientId } from "./client-id.ts";

/** Maximum number of certificates of a chain that are searched for an expired one. */
const MAX_CHAIN_LENGTH = 10;

const ROLES = ["client", "operator", "member"] as const;

/** A role that a certificate states with the organizational unit `quorate-ROLE`. */
export type CertifiedRole = (typeof ROLES)[number];

/** Why the other side's certificate is not trusted. */
export interface CertificateProblem {
  /** Identifies the certificate in messages. Empty if none was presented. */
  readonly subject: string;
  /** A complete sentence, such as "the TLS certificate for CN=a expired on ...". */
  readonly reason: string;
  /** Whether a certificate of the chain is expired or not yet valid. */
  readonly outOfDate: boolean;
}

/**
 * Checks the result of OpenSSL's chain verification. Returns undefined if the other side presented
 * a certificate that the CA signed and that is valid now. No data may be exchanged otherwise.
 */
export function verifyPeer(socket: TLSSocket): CertificateProblem | undefined {
  const chain = peerChain(socket);
  const [leaf] = chain;
  // `authorized` alone is not enough: it is true for a resumed TLS 1.3 session without a certificate.
  if (!leaf) return { subject: "", reason: "no TLS certificate was presented", outOfDate: false };
  if (socket.authorized) return undefined;
  const subject = subjectOf(leaf);
  const dates = chain.map(validityProblem).find((found) => found !== undefined);
  const code = String(socket.authorizationError);
  const problem =
    code === "INVALID_PURPOSE"
      ? "was not issued for this use; a node needs extendedKeyUsage=serverAuth,clientAuth"
      : "is not trusted by tls.ca";
  const reason = dates ?? `the TLS certificate for ${subject} ${problem} (${code})`;
  return { subject, reason, outOfDate: dates !== undefined };
}

/** The certificate that the other side of a verified TLS socket presented. */
export function peerCertificate(socket: Socket): X509Certificate {
  return new X509Certificate((socket as TLSSocket).getPeerCertificate().raw);
}

/** Returns the role that a certificate states, or the one with the fewest rights of several. */
export function roleIn(certificate: X509Certificate): CertifiedRole | undefined {
  const units = [certificate.toLegacyObject().subject?.OU].flat();
  return ROLES.find((role) => units.includes(`quorate-${role}`));
}

/** Explains why a certificate's role allows only client IDs, or returns undefined if it does not. */
export function roleProblem(certificate: X509Certificate): string | undefined {
  const role = roleIn(certificate) ?? "member";
  if (role === "member") return undefined;
  return `the certificate has OU=quorate-${role}, and a node needs one with OU=quorate-member`;
}

/**
 * Whether a certificate is valid for a node ID. The ID must equal the common name or a DNS
 * alternative name. An ID of the form `host:port` also matches a certificate for that host, by the
 * rules of HTTPS.
 */
export function namesNode(certificate: X509Certificate, nodeId: NodeId): boolean {
  const { subject, subjectaltname = "" } = certificate.toLegacyObject();
  // Node.js quotes a name that contains a comma or a quote, so one name cannot be read as two.
  if (subject?.CN === nodeId || subjectaltname.split(", ").includes(`DNS:${nodeId}`)) return true;
  const address = tryParseAddress(nodeId);
  if (typeof address === "string") return false;
  const host = certifiedHost(address);
  const match = isIP(host)
    ? certificate.checkIP(host)
    : certificate.checkHost(host, { partialWildcards: false });
  return match !== undefined;
}

/** Explains why a certificate is not valid for a node ID, or returns undefined if it is. */
export function nameProblem(certificate: X509Certificate, nodeId: NodeId): string | undefined {
  if (isClientId(nodeId)) return undefined;
  if (namesNode(certificate, nodeId)) return roleProblem(certificate);
  const address = tryParseAddress(nodeId);
  const name = typeof address === "string" ? nodeId : certifiedHost(address);
  const type = name !== nodeId && isIP(name) ? "IP" : "DNS";
  return (
    `the certificate was issued for ${subjectOf(certificate)} and is not valid for ${nodeId}; ` +
    `issue one with subjectAltName=${type}:${name}`
  );
}

/** Certificates contain neither the zone of an IPv6 address nor the final dot of a host name. */
function certifiedHost({ host }: TcpAddress): string {
  return host.replace(/%.*$|\.$/, "");
}

/**
 * Describes a certificate that is expired or not yet valid. Uses the wall clock, as OpenSSL does.
 */
export function validityProblem(certificate: X509Certificate): string | undefined {
  const name = `the TLS certificate for ${subjectOf(certificate)}`;
  const from = new Date(certificate.validFrom);
  const to = new Date(certificate.validTo);
  if (Date.now() >= to.getTime()) return `${name} expired on ${to.toISOString()}`;
  if (Date.now() < from.getTime()) return `${name} is not valid before ${from.toISOString()}`;
  return undefined;
}

export function expiryMs(certificate: X509Certificate): number {
  return Date.parse(certificate.validTo);
}

export function isSignedBy(certificate: X509Certificate, issuer: X509Certificate): boolean {
  return certificate.issuer === issuer.subject && certificate.verify(issuer.publicKey);
}

/** A short name for a certificate, for messages. */
export function subjectOf(certificate: X509Certificate): string {
  const name = certificate.subject || certificate.subjectAltName || certificate.serialNumber;
  return name.replaceAll("\n", ", ").slice(0, 200);
}

function peerChain(socket: TLSSocket): X509Certificate[] {
  const chain: X509Certificate[] = [];
  let link: DetailedPeerCertificate | undefined = socket.getPeerCertificate(true);
  while (link?.raw && chain.length < MAX_CHAIN_LENGTH) {
    chain.push(new X509Certificate(link.raw));
    link = link.issuerCertificate === link ? undefined : link.issuerCertificate;
  }
  return chain;
}
