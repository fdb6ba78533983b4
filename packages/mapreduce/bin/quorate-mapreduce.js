#!/usr/bin/env node
// Importing the package by name selects the sources under --conditions=@quorate/source, and
// otherwise the build.
import { runCommandLine } from "@quorate/mapreduce/cli/internal";

await runCommandLine(process.argv);
