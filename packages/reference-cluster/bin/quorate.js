#!/usr/bin/env node
import { enableCompileCache } from "node:module";

// Caching compiled code speeds up a cluster's dozen process starts.
enableCompileCache();
// Importing the package by name selects the sources under --conditions=@quorate/source, else dist.
const { runCommandLine } = await import("@quorate/reference-cluster/cli");

await runCommandLine(process.argv);
