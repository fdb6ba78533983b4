#!/usr/bin/env node
// Imported by name, so that the export condition @quorate/source can select the sources.
import { runCommandLine } from "@quorate/transactions/cli/internal";

await runCommandLine(process.argv);
