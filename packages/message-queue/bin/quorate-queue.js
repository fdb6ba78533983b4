#!/usr/bin/env node
// Imports the package by name, which selects the sources under --conditions=@quorate/source and
// the build output otherwise.
import { runCommandLine } from "@quorate/message-queue/cli/internal";

await runCommandLine(process.argv);
