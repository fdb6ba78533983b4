/**
 * Creates and reads the TLS certificates of a cluster on several machines.
 *
 * @packageDocumentation
 */
export {
  type CertificateOptions,
  type MachineCertificate,
  makeCertificates,
  readCertificates,
  type TlsFiles,
} from "./certificates.ts";
