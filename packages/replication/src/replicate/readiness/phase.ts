/** The phase of a node, which decides whether it serves, and what it reports if it does not. */
import { ReplicationError } from "../../replication-error.ts";
import type { Program } from "../definition/definition.ts";
import { describeRenaming } from "../replica/declared-properties.ts";
import { describeChangedKind } from "../replica/nested-properties.ts";
import type { Replica } from "../replica/replica.ts";
import type { Peers } from "./peers.ts";

/** A node is in the first of these phases that applies. */
export type Phase =
  | "stopped"
  /** The state was migrated to a version beyond this node's code while the node was running. */
  | "superseded"
  /** The node was started with code that is older than the state. */
  | "outdated"
  /** The state is older than this node's code, and `migrate` has failed on this node. */
  | "migration-failed"
  /** The replica may lack entries that were committed before the node started. */
  | "catching-up"
  /** The cluster has no state, and a member has `backups` or `restoreFrom`. */
  | "awaiting-backup"
  /** The cluster has no state, and gets that of the `state` option. */
  | "initializing"
  /** No member reproduces a stored log of calls. */
  | "out-of-sync"
  /** No running member reproduces it, but one that is down may. */
  | "in-doubt"
  /** The state comes from a log of calls, and a member will install its replay on all replicas. */
  | "converting"
  /** The state is older than this node's code. Older nodes serve it, and most voters are such. */
  | "awaiting-rollout"
  /** A node is migrating the state. */
  | "migrating"
  /** The state is older than this node's code, and no migration is running. */
  | "awaiting-migration"
  /** The `state` option renames a property or changes its type, without a new version. */
  | "reshaped"
  /** The `state` option has new properties, which the node is adding to the state. */
  | "declaring"
  /** A transfer is in progress, during which replicas skip all rounds. */
  | "suspended"
  | "ready";

/** How a node treats calls and reads. */
export type Service =
  | "serves-all"
  /** Calls wait. */
  | "serves-reads"
  | "waits"
  /** They fail immediately as `unavailable`. `ready()` waits, because other members end the phase. */
  | "rejects"
  /** They fail immediately with the error of `errorOf`, and so does `ready()`. */
  | "fails";

export const SERVICE: Readonly<Record<Phase, Service>> = {
  stopped: "fails",
  superseded: "fails",
  outdated: "fails",
  "migration-failed": "fails",
  "catching-up": "waits",
  "awaiting-backup": "waits",
  initializing: "waits",
  "out-of-sync": "fails",
  "in-doubt": "rejects",
  converting: "waits",
  "awaiting-rollout": "rejects",
  migrating: "waits",
  "awaiting-migration": "waits",
  reshaped: "fails",
  declaring: "waits",
  suspended: "serves-reads",
  ready: "serves-all",
};

/** The outcome of the migration on this node. `passed` is that of a trial run. */
export type MigrationOutcome = "untried" | "passed" | ReplicationError;

/** Everything on which the phase depends. */
export interface Facts {
  readonly program: Program;
  readonly replica: Replica;
  readonly peers: Peers;
  /** Undefined without `backups` and `restoreFrom`. */
  readonly firstRestore: { explain(): string } | undefined;
  /** The version of the state when this node caught up. Undefined until then. */
  versionAtCatchUp: number | undefined;
  migration: MigrationOutcome;
  /** Set once the node has stopped. */
  stopError: ReplicationError | undefined;
}

export function phaseOf(facts: Facts): Phase {
  const { program, replica, peers, versionAtCatchUp } = facts;
  const { version } = replica;
  if (facts.stopError) return "stopped";
  if (version > program.version) {
    const wasRunning = versionAtCatchUp !== undefined && versionAtCatchUp <= program.version;
    return wasRunning ? "superseded" : "outdated";
  }
  if (version < program.version && facts.migration instanceof Error) return "migration-failed";
  if (versionAtCatchUp === undefined) return "catching-up";
  if (version === 0)
    return facts.firstRestore || peers.anyAwaitsBackup ? "awaiting-backup" : "initializing";
  if (!replica.isConverted) {
    if (replica.doubt === undefined || !peers.doAllDoubt) return "converting";
    return peers.silent.length > 0 ? "in-doubt" : "out-of-sync";
  }
  if (version < program.version) {
    if (peers.anyRunsVersion(version) && !peers.isMajorityUpgraded) return "awaiting-rollout";
    return replica.transfer?.pauseMs === undefined ? "awaiting-migration" : "migrating";
  }
  if (replica.mustDeclare) return reshapingOf(facts) === undefined ? "declaring" : "reshaped";
  return replica.transfer ? "suspended" : "ready";
}

/**
 * Whether a rolling deployment may continue. An orchestrator waits for every node, so this also
 * holds for two kinds of node that cannot serve until the deployment continues: an upgraded node
 * whose trial migration has passed, and an old node that was running when the state was migrated.
 */
export function allowsRollout(phase: Phase, { migration }: Facts): boolean {
  switch (phase) {
    case "awaiting-rollout":
    case "migrating":
    case "awaiting-migration":
      return migration === "passed";
    default:
      return phase === "superseded" || phase === "suspended" || phase === "ready";
  }
}

/** Returns the error of a phase that only an operator can end, and undefined for any other. */
export function errorOf(phase: Phase, facts: Facts): ReplicationError | undefined {
  switch (phase) {
    case "stopped":
      return facts.stopError;
    case "migration-failed":
      return facts.migration as ReplicationError;
    case "superseded":
    case "outdated":
    case "reshaped":
      return new ReplicationError("version-mismatch", describePhase(phase, facts)!);
    case "out-of-sync":
      return new ReplicationError("out-of-sync", describePhase(phase, facts)!);
    default:
      return undefined;
  }
}

/** Returns the reason why a node in this phase serves no calls, for `explain()` and errors. */
export function describePhase(phase: Phase, facts: Facts): string | undefined {
  const { program, replica, peers, firstRestore } = facts;
  switch (phase) {
    case "stopped":
    case "migration-failed":
      return errorOf(phase, facts)!.message;
    case "superseded":
    case "outdated":
      return `the state has version ${replica.version}, but this node's code has ${program.version}; upgrade this node`;
    case "catching-up":
      return peers.refusal ?? "this node has not yet caught up with a majority of the voters";
    case "awaiting-backup":
      return firstRestore?.explain() ?? "another member is restoring a backup";
    case "initializing":
      return "the initial state is being installed";
    case "out-of-sync":
    case "in-doubt":
      return (
        `${replica.doubt}. Start one node with the actions and the version that made the call, or ` +
        "call repair() to accept this node's replay"
      );
    case "converting":
      return "the state of an earlier release is being converted";
    case "migrating":
      return `calls wait while the state is migrated from version ${replica.version} to ${program.version}`;
    case "awaiting-rollout":
    case "awaiting-migration":
      return (
        `the state has version ${replica.version}, and is migrated once a majority of the voters ` +
        `run version ${program.version}; until then, use a node with the older code`
      );
    case "reshaped":
      return reshapingOf(facts);
    case "declaring":
      return "the new properties of the state option are being added";
    case "suspended":
      return "actions are suspended while a state is copied to all replicas";
    case "ready":
      return undefined;
  }
}

function reshapingOf({ program, replica }: Facts): string | undefined {
  const { state, shape, newProperties } = replica;
  const changed = describeChangedKind(program, state, shape);
  if (changed) return `${changed}; increase version and pass migrate`;
  return newProperties && describeRenaming(program, replica, newProperties);
}
