import { once } from "node:events";
import { mkdtemp, rm, stat } from "node:fs/promises";
import { createServer } from "node:https";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { connect } from "node:tls";
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from "vitest";
import {
  expiryWarning,
  makeCertificates,
  readCertificates,
  watchExpiry,
} from "../src/nodes/machines/certificates.ts";

describe("certificates", () => {
  let directory: string;
  const machines = { "127.0.0.1": ["n1", "s1"], "::1": ["n2"], "ada.example": ["n3"] };
  const make = (more: object = {}, now?: Date) =>
    makeCertificates({
      cluster: "orders",
      directory,
      machines: { ...machines, ...more },
      ...(now && { now }),
    });
  const renewed = (made: Awaited<ReturnType<typeof make>>) =>
    made.filter(({ isNew }) => isNew).map(({ host }) => host);

  beforeAll(async () => void (directory = await mkdtemp(join(tmpdir(), "certificates-"))));
  afterAll(() => rm(directory, { recursive: true }));

  it("are created once per machine, and renewed when its processes change or they expire soon", async () => {
    expect(renewed(await make())).toEqual(["127.0.0.1", "::1", "ada.example"]);
    expect(renewed(await make())).toEqual([]);
    expect(renewed(await make({ "127.0.0.1": ["n1", "s1", "live"] }))).toEqual(["127.0.0.1"]);
    const later = new Date(Date.now() + 800 * 24 * 3_600_000);
    const { cert } = await readCertificates(join(directory, "::1"), "n2");
    expect(expiryWarning({ cert }, new Date())).toBeUndefined();
    expect(expiryWarning({ cert }, later)).toContain("renew it with the certs command");
    expect(renewed(await make({}, later))).toEqual(["127.0.0.1", "::1", "ada.example"]);
  });

  it("cause a daily warning in their last 30 days", async () => {
    const dayMs = 24 * 3_600_000;
    await make({ "bob.example": ["n4"] });
    const tls = await readCertificates(directory, "n4", "bob.example");
    vi.useFakeTimers({ now: Date.now() + 793.5 * dayMs, toFake: ["Date", "setInterval"] });
    onTestFinished(() => void vi.useRealTimers());
    const warnings: string[] = [];
    watchExpiry(tls, (warning) => void warnings.push(warning));
    vi.advanceTimersByTime(dayMs);
    expect(warnings).toEqual([]);
    vi.advanceTimersByTime(2 * dayMs);
    expect(warnings).toHaveLength(2);
  });

  it("have keys that only their owner can read", async () => {
    for (const key of ["authority.key", "ada.example/machine.key"]) {
      expect((await stat(join(directory, key))).mode & 0o777).toBe(0o600);
    }
  });

  it("are rejected by a process that they do not list", async () => {
    const own = join(directory, "127.0.0.1");
    await expect(readCertificates(own, "n3")).rejects.toThrow("not for n3");
    await expect(readCertificates(join(directory, "nobody"), "n3")).rejects.toThrow(
      "the certs command",
    );
  });

  it("authenticate two machines to each other", async () => {
    await make();
    const own = await readCertificates(join(directory, "127.0.0.1"), "n1");
    const other = await readCertificates(join(directory, "ada.example"), "n3");
    const server = createServer({ ...own, requestCert: true }).listen(0, "127.0.0.1");
    await once(server, "listening");
    const { port } = server.address() as AddressInfo;
    const socket = connect({ ...other, host: "127.0.0.1", port });
    await once(socket, "secureConnect");
    expect(socket.authorized).toBe(true);
    expect(socket.getPeerCertificate().subjectaltname).toContain("DNS:n1");
    socket.destroy();
    server.close();
  });
});
