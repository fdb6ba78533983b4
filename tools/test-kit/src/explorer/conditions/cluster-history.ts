import type { Entry } from "@quorate/replication/internal";
import type {
  ExploredAlgorithm,
  ExploredMessage,
  Membership,
  Setup,
} from "../explored-algorithm.ts";
import type { Cover, Situation } from "./situations.ts";

/** The events of a whole cluster that the conditions of its nodes refer to. */
export class ClusterHistory {
  readonly algorithm: ExploredAlgorithm;
  readonly setup: Setup;
  readonly membership: Membership;
  readonly coverage: Partial<Record<Situation, number>> = {};
  /** The entries that any node has applied, by index. */
  readonly applied: Entry[] = [];
  /** The payload for which `propose` has returned each index, by "index/term". */
  readonly proposed = new Map<string, Uint8Array>();
  /** The leader of each term. */
  readonly leaders = new Map<number, string>();
  /** The terms whose leader has told a successor to campaign. */
  readonly transferred = new Set<number>();
  /** For a heartbeat, `readsBegun` when it was sent. For a reply, that of the latest heartbeat. */
  readonly stamps = new Map<ExploredMessage, number>();
  readsBegun = 0;
  /** The highest commit index of any node so far. */
  commitIndex = 0;
  /** The highest term that has had a leader. */
  latestTerm = 0;

  constructor(algorithm: ExploredAlgorithm, setup: Setup) {
    this.algorithm = algorithm;
    this.setup = setup;
    this.membership = algorithm.createMembership(setup);
  }

  readonly cover: Cover = (situation, count = 1) => {
    this.coverage[situation] = (this.coverage[situation] ?? 0) + count;
  };
}
