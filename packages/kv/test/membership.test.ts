// Tests `@quorate/replication/member`. It is here because this package can import both algorithms.
import { paxosConsensus } from "@quorate/paxos/log";
import { raftConsensus } from "@quorate/raft";
import type { MemberOptions } from "@quorate/replication/member";
import { describe, expect, it } from "vitest";
import { MemberCluster } from "./member-cluster.ts";
import { A, B, C, D, failure, membershipCases, THREE } from "./membership-cases.ts";

describe("members of a Raft cluster", () => {
  membershipCases(raftConsensus);
});

describe("startMember", () => {
  it.each<[Partial<MemberOptions>, RegExp]>([
    [{ listen: "7001" }, /listen must be an address/],
    [{ listen: "0.0.0.0:1" }, /set advertise/],
    [{ listen: "[::]:1" }, /set advertise/],
    [{ listen: "a:0", peers: [B] }, /fixed port/],
    [{ listen: undefined, peers: [B] }, /peers requires listen/],
    [{ peers: ["b:0"] }, /peers must have a specific host and port/],
    [{ join: A }, /another node/],
    [{ join: [] }, /non-empty/],
    [{ voting: false }, /requires join/],
    [{ peer: [B] } as object, /unknown option "peer"/],
    [{ log: { heartbeatMs: 900 } }, /heartbeatMs/],
  ])("rejects %j and stores nothing", async (options, message) => {
    const cluster = new MemberCluster(raftConsensus);
    await expect(cluster.start(A, options)).rejects.toMatchObject(
      failure("invalid-option", message),
    );
    await cluster.create([A]);
  });

  it("rejects a directory of another address or algorithm, or with a corrupt record", async () => {
    const cluster = new MemberCluster(raftConsensus);
    await cluster.create([A]);
    await cluster.stop(A);
    const rejects = (starting: Promise<unknown>, code: string, message: RegExp) =>
      expect(starting).rejects.toMatchObject(failure(code, message));
    await rejects(cluster.start(A, { listen: B }), "wrong-directory", /belongs to the node a:1/);
    await rejects(cluster.start(A, { listen: undefined }), "wrong-directory", /no listen/);
    await rejects(cluster.start(A, {}, paxosConsensus), "wrong-directory", /created with raft/);
    const file = await cluster.disk(A).open("/data/member.json");
    await file.truncate(20);
    await rejects(cluster.start(A), "damaged", /corrupt/);
    await cluster.disk(A).remove("/data/member.json");
    await rejects(cluster.start(A), "wrong-directory", /a log but no member.json/);
  });

  it("names the cause when it cannot join", async () => {
    const cluster = new MemberCluster(raftConsensus);
    const join = { join: A, joinTimeoutMs: 1_000 };
    await expect(cluster.start(D, join)).rejects.toMatchObject(failure("unavailable", /a:1: /));
    await cluster.start(A, { peers: THREE });
    await expect(cluster.start(D, join)).rejects.toMatchObject(failure("unavailable", /no leader/));
    await cluster.create([B, C], { peers: THREE });
    await expect(cluster.start(D, join, paxosConsensus)).rejects.toMatchObject(
      failure("invalid-option", /the cluster runs raft/),
    );
  });

  it("rejects malformed membership requests", async () => {
    const cluster = new MemberCluster(raftConsensus);
    await cluster.create([A]);
    const client = cluster.network.transport("client");
    await client.start();
    const valid = { action: "add-voter", address: B, force: false, timeoutMs: 100 };
    const requests = [null, [], { ...valid, action: "x" }, { ...valid, address: 1 }, valid];
    for (const text of ["{", ...requests.map((request) => JSON.stringify(request))]) {
      const response = client.request(A, "member/change", Buffer.from(text));
      expect(Buffer.from(await cluster.clock.until(response)).toString()).toMatch(/"invalid"/);
    }
    expect(cluster.node(A).members().voters).toEqual([A]);
  });
});
