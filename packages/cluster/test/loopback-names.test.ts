import { describe, expect, it } from "vitest";
import { findOwn, loopbackProblem } from "../src/nodes/machines/own-process.ts";

const HOSTS: Record<string, string[]> = { db1: ["127.0.1.1"], db2: ["203.0.113.77"] };
const resolve = async (host: string) => HOSTS[host] ?? [];
const db1 = { host: "db1", port: 7_000 };
const db2 = { host: "db2", port: 7_000 };

describe("a host name that resolves to 127.0.1.1", () => {
  const places = { nodes: { n1: db1, n2: db2 } };

  it("identifies this machine", async () => {
    expect(await findOwn("nodes", places.nodes, undefined, resolve)).toBe("n1");
  });

  it("is reported if other machines need to connect", async () => {
    expect(await loopbackProblem({ places }, db1, resolve)).toMatch(/127\.0\.1\.1.*listen =/);
  });

  it("is accepted with listen, or if the cluster has only this machine", async () => {
    expect(await loopbackProblem({ places, listen: "0.0.0.0" }, db1, resolve)).toBeUndefined();
    expect(await loopbackProblem({ places: { nodes: { n1: db1 } } }, db1, resolve)).toBeUndefined();
    expect(await loopbackProblem({ places }, db2, resolve)).toBeUndefined();
  });
});
