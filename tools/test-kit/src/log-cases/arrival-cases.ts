import { describe, expect, it } from "vitest";
import { TIMING } from "../explorer/explored-algorithm.ts";

/** The part of a `ScriptedCluster` that these cases use. */
interface Cluster {
  readonly voters: readonly string[];
  readonly leaders: readonly string[];
  readonly reads: ReadonlyMap<string, readonly unknown[]>;
  elect(id: string): void;
  run(ms: number): void;
  read(id: string): void;
  connect(delivers: (envelope: { from: string; to: string }) => boolean): void;
  act(id: string, input: (core: { arriving(from: string, forMs: number): void }) => void): void;
}

const { electionTimeoutMs, heartbeatMs } = TIMING;

/** Declares the cases for frames that arrive slowly. `create` returns a cluster of three. */
export function arrivalCases(create: () => Cluster): void {
  /** Fills the links from or to the leader with frames of `frameMs`, for six election timeouts. */
  function occupy(side: "from" | "to", frameMs: number) {
    const cluster = create();
    const [leader, ...followers] = cluster.voters as [string, ...string[]];
    cluster.elect(leader);
    cluster.run(2 * heartbeatMs);
    cluster.connect((envelope) => envelope[side] !== leader);
    cluster.read(leader);
    for (let ms = 0; ms < 6 * electionTimeoutMs; ms += heartbeatMs) {
      for (const follower of followers) {
        const [from, to] = side === "from" ? [leader, follower] : [follower, leader];
        cluster.act(to, (core) => core.arriving(from, ms % frameMs));
      }
      cluster.run(heartbeatMs);
    }
    return { cluster, leader };
  }

  describe.each(["from", "to"] as const)("on the links %s the leader", (side) => {
    it("one slow frame keeps it in office, and confirms no read", () => {
      const { cluster, leader } = occupy(side, Infinity);
      expect(cluster.leaders).toEqual([leader]);
      expect(cluster.reads.get(leader)).toEqual([]);
    });

    it("a series of frames without a message of the group does not", () => {
      const { cluster, leader } = occupy(side, electionTimeoutMs / 2);
      expect(cluster.leaders).not.toContain(leader);
    });
  });
}
