#!/usr/bin/env node
// @quorate/raft and @quorate/paxos install the same command, which works with either algorithm.
import { runCommandLine } from "@quorate/replication/command/internal";

await runCommandLine(process.argv);
