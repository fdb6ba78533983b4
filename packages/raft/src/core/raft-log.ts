import { ConfiguredLog } from "@quorate/replication/internal";

/** The Raft log. */
export class RaftLog extends ConfiguredLog {}
