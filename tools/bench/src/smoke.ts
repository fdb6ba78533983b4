import { relative } from "node:path";
import { type FileResult, smokeFile, type SmokeOptions } from "./smoke-file.ts";

/** Files that run concurrently. Many spend most of their time waiting for elections or servers. */
const CONCURRENT_FILES = 2;
/** Lines of a failed file's output that are printed, counted from the end. */
const OUTPUT_LINES = 40;

/**
 * Runs every file once with tiny sizes, and prints a line for each as it finishes. A failure does
 * not stop the other files. Resolves with whether all of them passed.
 */
export async function smoke(
  files: readonly string[],
  options: SmokeOptions,
  print: (line: string) => void,
): Promise<boolean> {
  const startedAt = performance.now();
  const counts = { ok: 0, skipped: 0, FAILED: 0 };
  const pending = files.values();
  const worker = async (): Promise<void> => {
    for (const file of pending) {
      if (options.signal.aborted) return;
      const fileStartedAt = performance.now();
      const result = await smokeFile(file, options);
      const status = statusOf(result);
      counts[status]++;
      const time = secondsSince(fileStartedAt).padStart(7);
      print(`${status.padEnd(7)} ${time}  ${relative(options.root, file)}`);
      for (const line of detailsOf(result)) print(`    ${line}`);
    }
  };
  await Promise.all(Array.from({ length: CONCURRENT_FILES }, worker));
  const summary = `${counts.ok} ok, ${counts.skipped} skipped, ${counts.FAILED} failed`;
  print(`${files.length} bench files in ${secondsSince(startedAt)}: ${summary}`);
  return counts.ok + counts.skipped === files.length;
}

function statusOf({ failure, rowCount }: FileResult): "ok" | "skipped" | "FAILED" {
  if (failure !== undefined) return "FAILED";
  return rowCount > 0 ? "ok" : "skipped";
}

function detailsOf({ failure, missingPeers, output }: FileResult): readonly string[] {
  if (failure === undefined) return missingPeers;
  const lines = output.split("\n").filter((line) => line !== "");
  return [failure, ...lines.slice(-OUTPUT_LINES)];
}

function secondsSince(startedAt: number): string {
  return `${((performance.now() - startedAt) / 1_000).toFixed(1)} s`;
}
