import { enableCompileCache } from "node:module";

// Caching compiled code speeds up a cluster's dozen process starts.
enableCompileCache();
// Importing the package by name selects the sources under --conditions=@quorate/source, else dist.
const { runProcess } = await import("@quorate/reference-cluster/process/internal");

await runProcess(process.argv.slice(2));
