import module from "node:module";

// Node 22.1 and later cache compiled code, which speeds up a cluster's dozen process starts.
module.enableCompileCache?.();
// Importing the package by name selects the sources under --conditions=@quorate/source, else dist.
const { runProcess } = await import("@quorate/reference-cluster/process/internal");

await runProcess(process.argv.slice(2));
