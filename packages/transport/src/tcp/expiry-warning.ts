import type { X509Certificate } from "node:crypto";
import { emitWarning } from "@quorate/runtime/internal";
import { systemClock, type Timer } from "@quorate/runtime";
import { expiryMs, subjectOf } from "./certificate.ts";

const DAY_MS = 86_400_000;
const MAX_NOTICE_MS = 30 * DAY_MS;
/** Limits the notice for short-lived certificates, so that their automatic renewal comes first. */
const NOTICES_PER_LIFETIME = 12;

/**
 * Warns daily about certificates that expire soon or have expired, until the result is called. Uses
 * the system clock, as OpenSSL does, and does not keep the process alive.
 */
export function watchExpiry(node: string, certificates: readonly X509Certificate[]): () => void {
  let timer: Timer;
  const check = (): void => {
    const nowMs = Date.now();
    const delaysMs = certificates.flatMap((each) => [
      noticeMs(each) - nowMs,
      expiryMs(each) - nowMs,
    ]);
    timer = systemClock.setTimer(Math.min(DAY_MS, ...delaysMs.filter((ms) => ms > 0)), check);
    timer.setKeepsAlive?.(false);
    for (const message of describeExpiry(node, certificates, nowMs))
      emitWarning("QUORATE_CERTIFICATE_EXPIRY", message, { node });
  };
  check();
  return () => timer.cancel();
}

/** Describes the certificates that expire soon or have expired. */
export function describeExpiry(
  node: string,
  certificates: readonly X509Certificate[],
  nowMs: number,
): string[] {
  return certificates
    .filter((each) => noticeMs(each) <= nowMs)
    .map(
      (due) =>
        `${node}: the TLS certificate for ${subjectOf(due)} ${expiryMs(due) > nowMs ? "expires" : "expired"} ` +
        `on ${new Date(due.validTo).toISOString()}; renew it, then call reloadTls or restart`,
    );
}

/** The time of the first warning. */
function noticeMs(certificate: X509Certificate): number {
  const lifetimeMs = expiryMs(certificate) - Date.parse(certificate.validFrom);
  return expiryMs(certificate) - Math.min(MAX_NOTICE_MS, lifetimeMs / NOTICES_PER_LIFETIME);
}
