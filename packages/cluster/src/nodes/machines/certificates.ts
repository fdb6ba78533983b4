import { is, type OptionRules, required } from "@quorate/runtime/options/internal";
import { ifExists, makeDirectories, replaceFile } from "@quorate/runtime/internal";
import { systemFileSystem } from "@quorate/runtime";
import { X509Certificate } from "node:crypto";
import { appendFile, chmod, readFile, stat } from "node:fs/promises";
import { isIP } from "node:net";
import { join } from "node:path";
import { ClusterError, validate } from "../../cluster-error.ts";

/** A machine's TLS files in PEM format: the CA certificate, its own certificate and its key. */
export interface TlsFiles {
  readonly ca: Buffer;
  readonly cert: Buffer;
  readonly key: Buffer;
}

/** Options for `makeCertificates`. */
export interface CertificateOptions {
  /** The name of the cluster, used as the name of its certificate authority (CA). */
  readonly cluster: string;
  /** The output directory, created if missing. It holds the CA's private key. */
  readonly directory: string;
  /** The process names on each machine, by host. The machine's certificate lists them all. */
  readonly machines: Readonly<Record<string, readonly string[]>>;
  readonly now?: Date;
}

/** The result of `makeCertificates` for one machine. */
export interface MachineCertificate {
  readonly host: string;
  /** The directory to copy to that machine, and to no other. */
  readonly directory: string;
  /** False if the existing certificate was still valid and was not replaced. */
  readonly isNew: boolean;
}

const RULES: OptionRules<CertificateOptions> = {
  cluster: required(is.string),
  directory: required(is.string),
  machines: required(is.object()),
  now: is.object("a Date", ["getTime"]),
};
const CA = "authority.crt";
const CA_KEY = "authority.key";
const CERTIFICATE = "machine.crt";
const KEY = "machine.key";
const ALGORITHM = { name: "ECDSA", namedCurve: "P-256", hash: "SHA-256" };
const DAY_MS = 24 * 3_600_000;
const CA_DAYS = 3_650;
/** The longest validity that Apple's systems accept, even from a private CA. */
const DAYS = 825;
/** A certificate is renewed this many days before it expires. Warnings start at half of that. */
const RENEW_BEFORE_DAYS = 60;
/** Certificates are backdated to tolerate clock skew. */
const BACKDATED_MS = 3_600_000;
const OWNER_ONLY = 0o600;
/** Only the keys and their drafts, because the directory may hold other files of the user. */
const GIT_IGNORED = [`${CA_KEY}*`, `${KEY}*`];

/**
 * Creates a certificate authority and a certificate for each machine, plus a `.gitignore` for the
 * private keys. Later calls replace only certificates that are missing, expire soon or list
 * different processes.
 */
export async function makeCertificates(
  options: CertificateOptions,
): Promise<readonly MachineCertificate[]> {
  const checked = validate.options("makeCertificates", options, RULES);
  const { cluster, directory, machines, now = new Date() } = checked;
  await makeDirectories(directory, 0o700);
  await ignoreKeysInGit(directory);
  const authority = await openAuthority(directory, cluster, now);
  const made: MachineCertificate[] = [];
  for (const [host, processes] of Object.entries(machines)) {
    const own = machineDirectory(directory, host);
    const names = [...new Set([...processes, host])];
    const isNew = !(await isCurrent(own, authority.pem, names, now));
    if (isNew) await issueCertificate(own, authority, names, now);
    // This directory is copied to its machine, often into a clone of the project.
    await ignoreKeysInGit(own);
    made.push({ host, directory: own, isNew });
  }
  return made;
}

/**
 * Reads the CA certificate that clients must trust.
 *
 * @throws {ClusterError} `invalid-option` if it is missing.
 */
export async function readAuthority(directory: string): Promise<Buffer> {
  return read(join(directory, CA));
}

/**
 * Reads a machine's TLS files from `directory`, or from its subdirectory `host` as `makeCertificates`
 * wrote them.
 *
 * @param name the process that the certificate must list
 * @throws {ClusterError} `invalid-option` if a file is missing or the certificate omits `name`.
 */
export async function readCertificates(
  directory: string,
  name: string,
  host = "",
): Promise<TlsFiles> {
  const isCopied = await stat(join(directory, KEY)).then(
    () => true,
    () => false,
  );
  const own = isCopied ? directory : machineDirectory(directory, host);
  const ca = await read(join(own, CA));
  const cert = await read(join(own, CERTIFICATE));
  const key = await read(join(own, KEY));
  const certificate = new X509Certificate(cert);
  if (!isFor(certificate, name)) {
    const message =
      `${join(own, CERTIFICATE)} is for ${certificate.subjectAltName}, not for ${name}: ` +
      `regenerate it with the certs command, or copy the certificate of this machine`;
    throw new ClusterError("invalid-option", message);
  }
  return { ca, cert, key };
}

/** Returns a warning if the certificate has expired or expires soon. */
export function expiryWarning({ cert }: Pick<TlsFiles, "cert">, now: Date): string | undefined {
  const expiresMs = Date.parse(new X509Certificate(cert).validTo);
  if (expiresMs - now.getTime() > (RENEW_BEFORE_DAYS / 2) * DAY_MS) return undefined;
  const day = new Date(expiresMs).toISOString().slice(0, 10);
  return `the certificate of this machine expires on ${day}: renew it with the certs command`;
}

/**
 * Calls `warn` with any expiry warning, now and then daily for the lifetime of the process. The timer
 * does not keep the process alive.
 */
export function watchExpiry(tls: Pick<TlsFiles, "cert">, warn: (message: string) => void): void {
  const check = (): void => {
    const warning = expiryWarning(tls, new Date());
    if (warning !== undefined) warn(warning);
  };
  check();
  setInterval(check, DAY_MS).unref();
}

/** Adds the private keys to the directory's `.gitignore`, preserving its other lines. */
async function ignoreKeysInGit(directory: string): Promise<void> {
  const path = join(directory, ".gitignore");
  const text = (await ifExists(readFile(path, "utf8"))) ?? "";
  const missing = GIT_IGNORED.filter((pattern) => !text.split(/\r?\n/).includes(pattern));
  if (missing.length === 0) return;
  const separator = text === "" || text.endsWith("\n") ? "" : "\n";
  await appendFile(path, `${separator}${missing.join("\n")}\n`);
}

interface Authority {
  readonly pem: string;
  readonly subject: string;
  readonly key: CryptoKey;
}

async function openAuthority(directory: string, cluster: string, now: Date): Promise<Authority> {
  const x509 = await loadX509();
  const path = join(directory, CA);
  const keyPath = join(directory, CA_KEY);
  const pem = await ifExists(readFile(path, "utf8"));
  if (pem !== undefined) {
    const encoded = x509.PemConverter.decodeFirst(await readFile(keyPath, "utf8"));
    const key = await crypto.subtle.importKey("pkcs8", encoded, ALGORITHM, false, ["sign"]);
    return { pem, subject: new x509.X509Certificate(pem).subject, key };
  }
  const keys = await crypto.subtle.generateKey(ALGORITHM, true, ["sign", "verify"]);
  const subject = [{ CN: [`${cluster} authority`] }];
  const certificate = await x509.X509CertificateGenerator.createSelfSigned({
    name: subject,
    notBefore: new Date(now.getTime() - BACKDATED_MS),
    notAfter: new Date(now.getTime() + CA_DAYS * DAY_MS),
    signingAlgorithm: ALGORITHM,
    keys,
    extensions: [
      new x509.BasicConstraintsExtension(true, 0, true),
      new x509.KeyUsagesExtension(x509.KeyUsageFlags.keyCertSign, true),
      await x509.SubjectKeyIdentifierExtension.create(keys.publicKey),
    ],
  });
  // The certificate is written last, so its presence implies that the key exists.
  await writeAtomically(keyPath, await privatePem(keys.privateKey), OWNER_ONLY);
  const made = `${certificate.toString("pem")}\n`;
  await writeAtomically(path, made);
  return { pem: made, subject: certificate.subject, key: keys.privateKey };
}

async function issueCertificate(
  directory: string,
  authority: Authority,
  names: readonly string[],
  now: Date,
): Promise<void> {
  const x509 = await loadX509();
  const keys = await crypto.subtle.generateKey(ALGORITHM, true, ["sign", "verify"]);
  const usages = [x509.ExtendedKeyUsage.serverAuth, x509.ExtendedKeyUsage.clientAuth];
  const certificate = await x509.X509CertificateGenerator.create({
    subject: [{ CN: [names[0]!] }],
    issuer: authority.subject,
    notBefore: new Date(now.getTime() - BACKDATED_MS),
    notAfter: new Date(now.getTime() + DAYS * DAY_MS),
    signingAlgorithm: ALGORITHM,
    publicKey: keys.publicKey,
    signingKey: authority.key,
    extensions: [
      new x509.BasicConstraintsExtension(false, undefined, true),
      new x509.KeyUsagesExtension(x509.KeyUsageFlags.digitalSignature, true),
      new x509.ExtendedKeyUsageExtension(usages),
      new x509.SubjectAlternativeNameExtension(
        names.map((value) => ({ type: isIP(value) ? ("ip" as const) : ("dns" as const), value })),
      ),
      await x509.AuthorityKeyIdentifierExtension.create(new x509.X509Certificate(authority.pem)),
    ],
  });
  await makeDirectories(directory, 0o700);
  await writeAtomically(join(directory, KEY), await privatePem(keys.privateKey), OWNER_ONLY);
  await writeAtomically(join(directory, CERTIFICATE), `${certificate.toString("pem")}\n`);
  await writeAtomically(join(directory, CA), authority.pem);
}

async function isCurrent(
  directory: string,
  ca: string,
  names: readonly string[],
  now: Date,
): Promise<boolean> {
  const readIfPresent = (file: string) => ifExists(readFile(join(directory, file)));
  const [ownCa, cert, key] = await Promise.all([
    readIfPresent(CA),
    readIfPresent(CERTIFICATE),
    readIfPresent(KEY),
  ]);
  if (!cert || !key || ownCa?.toString() !== ca) return false;
  const certificate = new X509Certificate(cert);
  const isSame =
    namesOf(certificate).length === names.length && names.every((name) => isFor(certificate, name));
  const fromMs = Date.parse(certificate.validFrom);
  const toMs = Date.parse(certificate.validTo);
  const isValid = fromMs <= now.getTime() && toMs - now.getTime() > RENEW_BEFORE_DAYS * DAY_MS;
  return isSame && isValid;
}

/** Windows forbids the colons of an IPv6 address in a file name. */
function machineDirectory(parent: string, host: string): string {
  return join(parent, process.platform === "win32" ? host.replaceAll(":", "-") : host);
}

function isFor(certificate: X509Certificate, name: string): boolean {
  if (isIP(name)) return certificate.checkIP(name) !== undefined;
  return namesOf(certificate).includes(`DNS:${name}`);
}

function namesOf({ subjectAltName = "" }: X509Certificate): readonly string[] {
  return subjectAltName.split(", ");
}

async function privatePem(key: CryptoKey): Promise<string> {
  const x509 = await loadX509();
  const encoded = await crypto.subtle.exportKey("pkcs8", key);
  return `${x509.PemConverter.encode(encoded, "PRIVATE KEY")}\n`;
}

/** Loaded on demand, because only creating certificates needs it. */
async function loadX509() {
  await import("reflect-metadata");
  return import("@peculiar/x509");
}

/** Writes a file atomically. A key is never readable by other users, even briefly. */
async function writeAtomically(path: string, text: string, mode = 0o644): Promise<void> {
  await replaceFile(systemFileSystem, path, text, { mode });
  await chmod(path, mode); // A strict umask must not hide a certificate from other users.
}

async function read(path: string): Promise<Buffer> {
  try {
    return await readFile(path);
  } catch (cause) {
    const message = `${(cause as Error).message}: run the certs command and copy this machine's files there`;
    throw new ClusterError("invalid-option", message, { cause });
  }
}
