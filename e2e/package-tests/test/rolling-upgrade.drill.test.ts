import { rmSync } from "node:fs";
import { join } from "node:path";
import { freePort } from "@quorate/servers";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { bundleBoth, startProcess } from "./two-releases.ts";

const NAMES = ["n1", "n2", "n3"];

describe("a rolling upgrade of a key-value store from the previous release", () => {
  let scratch;
  beforeAll(async () => {
    scratch = await bundleBoth("upgrade-node.mjs");
  });
  afterAll(() => rmSync(scratch, { recursive: true, force: true }));

  test.each(["raft", "paxos"])(
    "%s: old and new clients write once through every mix of nodes and either kind of leader",
    { timeout: 240_000 },
    async (algorithm) => {
      const peers = {};
      for (const name of NAMES) peers[name] = { host: "127.0.0.1", port: await freePort() };
      const start = (version, nodeId) => {
        const settings = { algorithm, nodeId, peers, directory: join(scratch, algorithm, nodeId) };
        return startProcess(join(scratch, `${version}.mjs`), settings);
      };

      const nodes = await Promise.all(NAMES.map((name) => start("old", name)));
      const clients = [await start("old", "old-client"), await start("new", "new-client")];
      let written = 0;
      let newcomers = 0;
      /** The two long-running clients write, and so does a client that opens a new session. */
      const write = async () => {
        const newcomer = await start(newcomers % 3 === 0 ? "old" : "new", `client-${newcomers++}`);
        for (const client of [...clients, newcomer]) {
          const keys = Array.from({ length: 50 }, () => `key/${written++}`);
          expect(new Set(await client.call("write", keys))).toEqual(new Set(["committed"]));
        }
        await newcomer.stop();
      };
      const expectAgreement = async () => {
        const reads = await Promise.all(nodes.map((node) => node.call("read")));
        const { count, revision } = await clients[0].call("count");
        expect(count).toBe(written);
        expect(reads.map(({ value }) => value)).toEqual([revision, revision, revision]);
        return revision;
      };

      await write();
      const revisionOffset = (await expectAgreement()) - written;
      for (const [at, name] of NAMES.entries()) {
        await nodes[at].call("stop");
        await nodes[at].stop();
        await write();
        nodes[at] = await start("new", name);
        for (const leader of [name, NAMES[(at + 1) % 3]]) {
          await expectAgreement();
          for (const node of nodes) await node.call("lead", leader);
          await write();
        }
      }
      // Each put advances the revision by one, so a put that was applied twice would show.
      expect(await expectAgreement()).toBe(written + revisionOffset);
    },
  );

  test(
    "an archive and a pipeline of either release continue through every mix of nodes",
    { timeout: 240_000 },
    async () => {
      const bundles = await bundleBoth("upgrade-followers.mjs");
      onTestFinished(() => rmSync(bundles, { recursive: true, force: true }));
      const peers = {};
      for (const name of NAMES) peers[name] = { host: "127.0.0.1", port: await freePort() };
      const start = (version, nodeId) => {
        const settings = { algorithm: "raft", nodeId, peers, directory: join(bundles, nodeId) };
        return startProcess(join(scratch, `${version}.mjs`), settings);
      };
      const nodes = await Promise.all(NAMES.map((name) => start("old", name)));
      const client = await start("old", "client");
      let written = 0;
      let followers;
      const write = async () => {
        await client.call(
          "write",
          Array.from({ length: 20 }, () => `key/${written++}`),
        );
        const reached = await followers.call("reach", written);
        expect(reached).toEqual({ counted: written, archived: written, histories: 1 });
      };
      const follow = async (version) => {
        await followers?.call("stop");
        await followers?.stop();
        const settings = { nodeId: `followers-${written}`, peers, directory: bundles };
        followers = await startProcess(join(bundles, `${version}.mjs`), settings);
        await write();
      };

      await follow("old");
      for (const [at, name] of NAMES.entries()) {
        if (at === 1) await follow("new");
        await nodes[at].call("stop");
        await nodes[at].stop();
        await write();
        nodes[at] = await start("new", name);
        for (const node of nodes) await node.call("lead", name);
        await write();
      }
      await follow("old");
      await follow("new");
    },
  );
});
