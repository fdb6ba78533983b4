import { Entries } from "@quorate/replication/internal";
import { seededRandom } from "@quorate/runtime";
import { MemoryFileSystem } from "@quorate/runtime/testing";
import { SharedLog } from "../src/host/shared-log.ts";

export const NOTHING = { resetTo: undefined, firstIndex: 0, entries: Entries.NONE };

export function open(disk: MemoryFileSystem): Promise<SharedLog> {
  const options = { directory: "/log", segmentBytes: 4_096, slackRecords: 10 };
  return SharedLog.open(options, { fileSystem: disk, random: seededRandom("log") });
}

export function hardState(term: number): Parameters<SharedLog["append"]>[2] {
  return { nodeId: "n1", voters: ["n1"], term, votedFor: undefined };
}
