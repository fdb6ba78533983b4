import { once } from "node:events";
import { createServer } from "node:tls";
import { createAuthority } from "@quorate/servers/certificates";
import { afterEach, describe, expect, it, onTestFinished, vi } from "vitest";
import { nextDiagnostic } from "./diagnostics.ts";
import { tcpNode } from "./tcp-node.ts";

const EMPTY: Uint8Array = new Uint8Array(0);
const authority = await createAuthority();

describe("with TLS", () => {
  afterEach(() => {
    vi.unstubAllEnvs();
  });

  it("a listener rejects a dialer whose certificate names another node", async () => {
    const alice = tcpNode("alice", { tls: await authority.issue("alice") });
    await alice.start();
    const tls = await authority.issue("mallory");
    const bob = tcpNode("bob", { tls, peers: { alice: alice.address } });
    await bob.start();
    await expect(bob.request("alice", "r", EMPTY)).rejects.toMatchObject({
      code: "refused",
      message:
        "the certificate that bob presented to alice does not name bob; it was issued for CN=mallory",
    });
  });

  it("a dialer rejects a listener whose certificate names another node", async () => {
    const alice = tcpNode("alice", { tls: await authority.issue("mallory") });
    await alice.start();
    const tls = await authority.issue("bob");
    const bob = tcpNode("bob", { tls, peers: { alice: alice.address } });
    await bob.start();
    await expect(bob.request("alice", "r", EMPTY)).rejects.toMatchObject({
      code: "refused",
      message:
        "the certificate that alice presented to bob does not name alice; it was issued for CN=mallory",
    });
  });

  it("a certificate from another CA is rejected", async () => {
    const alice = tcpNode("alice", { tls: await authority.issue("alice") });
    await alice.start();
    const refused = nextDiagnostic("refused", "alice");
    const { cert, key } = await (await createAuthority()).issue("bob");
    const { ca } = await authority.issue("bob");
    const bob = tcpNode("bob", { tls: { ca, cert, key }, peers: { alice: alice.address } });
    await bob.start();
    await expect(bob.request("alice", "r", EMPTY)).rejects.toMatchObject({ code: "unreachable" });
    expect((await refused).reason).toMatch(/^TLS failed/);
  });

  it("a certificate that is only for servers is rejected with the missing usage", async () => {
    const alice = tcpNode("alice", { tls: await authority.issue("alice") });
    await alice.start();
    const tls = await authority.issue("bob", undefined, "serverAuth");
    const bob = tcpNode("bob", { tls, peers: { alice: alice.address } });
    await bob.start();
    await expect(bob.request("alice", "r", EMPTY)).rejects.toThrow("clientAuth");
  });

  it.each([
    ["localhost", "localhost"],
    ["127.0.0.1", false],
  ])("dialing %s sends the server name %s", async (host, name) => {
    const server = createServer(await authority.issue("alice"));
    onTestFinished(() => void server.close());
    await once(server.listen(0, "127.0.0.1"), "listening");
    const peers = { alice: { host, port: server.address().port } };
    await tcpNode("bob", { tls: await authority.issue("bob"), peers }).start();
    const [socket] = await once(server, "secureConnection");
    expect(socket.servername).toBe(name);
    socket.destroy();
  });

  it("NODE_TLS_REJECT_UNAUTHORIZED=0 does not disable verification in either direction", async () => {
    vi.stubEnv("NODE_TLS_REJECT_UNAUTHORIZED", "0");
    const { ca, cert, key } = await authority.issue("bob");
    const forged = await (await createAuthority()).issue("alice");
    const impostor = { ca, cert: forged.cert, key: forged.key };
    const listener = tcpNode("alice", { tls: impostor });
    listener.onRequest("r", () => EMPTY);
    await listener.start();
    const bob = tcpNode("bob", { tls: { ca, cert, key }, peers: { alice: listener.address } });
    bob.onRequest("r", () => EMPTY);
    await bob.start();
    await expect(bob.request("alice", "r", EMPTY)).rejects.toMatchObject({ code: "unreachable" });
    const dialer = tcpNode("alice", { tls: impostor, peers: { bob: bob.address } });
    await dialer.start();
    await expect(dialer.request("bob", "r", EMPTY)).rejects.toMatchObject({
      code: "unreachable",
    });
  });

  it("a node without TLS cannot connect or be connected to", async () => {
    const alice = tcpNode("alice", { tls: await authority.issue("alice") });
    const bob = tcpNode("bob");
    await Promise.all([alice.start(), bob.start()]);
    alice.addPeer("bob", bob.address);
    await expect(alice.request("bob", "r", EMPTY)).rejects.toMatchObject({ code: "unreachable" });
    alice.removePeer("bob");
    bob.addPeer("alice", alice.address);
    await expect(bob.request("alice", "r", EMPTY)).rejects.toMatchObject({ code: "unreachable" });
  });
});
