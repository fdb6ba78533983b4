import { makeDirectories } from "@quorate/runtime";
import { type webcrypto, X509Certificate } from "node:crypto";
import { chmod, readFile, rename, stat, writeFile } from "node:fs/promises";
import { isIP } from "node:net";
import { join } from "node:path";
import { ClusterError } from "../../cluster-error.ts";

/** Of the processes on one machine, as PEM: the authority's certificate, their own, and its key. */
export interface TlsFiles {
  readonly ca: Buffer;
  readonly cert: Buffer;
  readonly key: Buffer;
}

/** For whom certificates are made, and where. */
export interface CertificateOptions {
  /** Whose authority it is. */
  readonly cluster: string;
  /** Made when it does not exist; it keeps the authority's key. */
  readonly folder: string;
  /** The processes that run on each machine, by its host name or address: its certificate names them all. */
  readonly machines: Readonly<Record<string, readonly string[]>>;
  readonly now?: Date;
}

/** What was done for a machine. */
export interface MachineCertificate {
  readonly host: string;
  /** To be copied to that machine, and to no other. */
  readonly folder: string;
  /** False: the one that was there is still right. */
  readonly isNew: boolean;
}

const CA = "authority.crt";
const CA_KEY = "authority.key";
const CERTIFICATE = "machine.crt";
const KEY = "machine.key";
const ALGORITHM = { name: "ECDSA", namedCurve: "P-256", hash: "SHA-256" };
const DAY_MS = 24 * 3_600_000;
const CA_DAYS = 3_650;
/** The most that Apple's systems take, from a private authority, too. */
const DAYS = 825;
/** So long before its end a certificate is made anew, and a process says that it ends. */
const RENEW_BEFORE_DAYS = 60;
/** Clocks differ. */
const BACKDATED_MS = 3_600_000;
const OWNER_ONLY = 0o600;

/**
 * Makes an authority, and a certificate for each machine. Called again, it keeps what is still right, and makes
 * what is missing, ends soon or names other processes.
 */
export async function makeCertificates({
  cluster,
  folder,
  machines,
  now = new Date(),
}: CertificateOptions): Promise<readonly MachineCertificate[]> {
  await makeDirectories(folder, 0o700);
  const authority = await openAuthority(folder, cluster, now);
  const made: MachineCertificate[] = [];
  for (const [host, processes] of Object.entries(machines)) {
    const own = join(folder, host);
    const names = [...new Set([...processes, host])];
    const isNew = !(await isRight(own, authority.pem, names, now));
    if (isNew) await certify(own, authority, names, now);
    made.push({ host, folder: own, isNew });
  }
  return made;
}

/**
 * Whom a client has to trust. @throws {ClusterError} `invalid-option`: it is not there.
 *
 * @internal
 */
export async function readAuthority(folder: string): Promise<Buffer> {
  return read(join(folder, CA));
}

/**
 * Reads a machine's certificate: from its own folder, or as `makeCertificates` left it for the machine `host`.
 *
 * @param name of the process that needs it
 * @throws {ClusterError} `invalid-option`: there is none, or it is not for this process; says what to do.
 */
export async function readCertificates(folder: string, name: string, host = ""): Promise<TlsFiles> {
  const isCopied = await stat(join(folder, KEY)).then(
    () => true,
    () => false,
  );
  const own = isCopied ? folder : join(folder, host);
  const files = [CA, CERTIFICATE, KEY].map((file) => read(join(own, file)));
  const [ca, cert, key] = await Promise.all(files);
  const certificate = new X509Certificate(cert!);
  if (!isFor(certificate, name)) {
    const message =
      `${join(own, CERTIFICATE)} is for ${certificate.subjectAltName}, not for ${name}: ` +
      `make it again with quorate certs, or copy this machine's own`;
    throw new ClusterError("invalid-option", message);
  }
  return { ca: ca!, cert: cert!, key: key! };
}

/**
 * In words, if the certificate ends soon or has ended.
 *
 * @internal
 */
export function expiryWarning({ cert }: Pick<TlsFiles, "cert">, now: Date): string | undefined {
  const endsMs = Date.parse(new X509Certificate(cert).validTo);
  if (endsMs - now.getTime() > (RENEW_BEFORE_DAYS / 2) * DAY_MS) return undefined;
  const day = new Date(endsMs).toISOString().slice(0, 10);
  return `the certificate of this machine ends on ${day}: quorate certs makes a new one`;
}

interface Authority {
  readonly pem: string;
  readonly subject: string;
  readonly key: webcrypto.CryptoKey;
}

async function openAuthority(folder: string, cluster: string, now: Date): Promise<Authority> {
  const x509 = await library();
  const [path, keyPath] = [join(folder, CA), join(folder, CA_KEY)];
  const pem = await readFile(path, "utf8").catch(absentAsUndefined);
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
  // The certificate last: where it is, its key is, too.
  await keep(keyPath, await privatePem(keys.privateKey), OWNER_ONLY);
  const made = `${certificate.toString("pem")}\n`;
  await keep(path, made);
  return { pem: made, subject: certificate.subject, key: keys.privateKey };
}

async function certify(
  folder: string,
  authority: Authority,
  names: readonly string[],
  now: Date,
): Promise<void> {
  const x509 = await library();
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
  await makeDirectories(folder, 0o700);
  await keep(join(folder, KEY), await privatePem(keys.privateKey), OWNER_ONLY);
  await keep(join(folder, CERTIFICATE), `${certificate.toString("pem")}\n`);
  await keep(join(folder, CA), authority.pem);
}

async function isRight(
  folder: string,
  ca: string,
  names: readonly string[],
  now: Date,
): Promise<boolean> {
  const known = (file: string) => readFile(join(folder, file)).catch(absentAsUndefined);
  const [ownCa, cert, key] = await Promise.all([known(CA), known(CERTIFICATE), known(KEY)]);
  if (!cert || !key || ownCa?.toString() !== ca) return false;
  const certificate = new X509Certificate(cert);
  const isSame =
    namesOf(certificate).length === names.length && names.every((name) => isFor(certificate, name));
  const [fromMs, toMs] = [Date.parse(certificate.validFrom), Date.parse(certificate.validTo)];
  const isValid = fromMs <= now.getTime() && toMs - now.getTime() > RENEW_BEFORE_DAYS * DAY_MS;
  return isSame && isValid;
}

function isFor(certificate: X509Certificate, name: string): boolean {
  if (isIP(name)) return certificate.checkIP(name) !== undefined;
  return namesOf(certificate).includes(`DNS:${name}`);
}

function namesOf({ subjectAltName = "" }: X509Certificate): readonly string[] {
  return subjectAltName.split(", ");
}

async function privatePem(key: webcrypto.CryptoKey): Promise<string> {
  const x509 = await library();
  const encoded = await crypto.subtle.exportKey("pkcs8", key);
  return `${x509.PemConverter.encode(encoded, "PRIVATE KEY")}\n`;
}

/** Loaded when a certificate is made: no process of a cluster needs it to run. */
async function library() {
  await import("reflect-metadata");
  return import("@peculiar/x509");
}

/** In one step, and never readable by others before it is theirs alone. */
async function keep(path: string, text: string, mode = 0o644): Promise<void> {
  const draft = `${path}.new`;
  await writeFile(draft, text, { mode, flush: true });
  await chmod(draft, mode); // also where a draft was left behind
  await rename(draft, path);
}

async function read(path: string): Promise<Buffer> {
  try {
    return await readFile(path);
  } catch (cause) {
    const message = `${(cause as Error).message}: make certificates with quorate certs, and copy this machine's there`;
    throw new ClusterError("invalid-option", message, { cause });
  }
}

function absentAsUndefined(error: NodeJS.ErrnoException): undefined {
  if (error.code !== "ENOENT") throw error;
}
