import type { FaultName } from "../arguments.ts";
import { clock } from "./clock.ts";
import type { Fault } from "./fault.ts";
import { fsyncError } from "./fsync-error.ts";
import { diskFull, kill, members, pauseNode, powerCut } from "./node-faults.ts";
import { partition } from "./partition.ts";
import { slow } from "./slow.ts";

export const ALL_FAULTS: Readonly<Record<FaultName, Fault>> = {
  kill,
  pause: pauseNode,
  partition,
  slow,
  clock,
  "fsync-error": fsyncError,
  "disk-full": diskFull,
  "power-cut": powerCut,
  members,
};
