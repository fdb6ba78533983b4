import picomatch from "picomatch";
import type { Job } from "../job/job.ts";
import { MapReduceError } from "../mapreduce-error.ts";
import { type JobConf, parseHadoopPath } from "./job-conf.ts";

/**
 * Returns the index of the source that the mapper's file belongs to. Source N is described by
 * `quorate.source.N.paths`, a JSON array of its input paths, or by `quorate.source.N`, a substring
 * of the names of its files.
 *
 * @throws {MapReduceError} `invalid-job` unless exactly one source matches.
 */
export function findSource({ sources, name }: Job, conf: JobConf): number {
  if (sources.length === 1) return 0;
  const matching = [...sources.keys()].filter((source) => matchesSource(source, conf));
  if (matching.length === 1) return matching[0]!;
  const problem =
    matching.length === 0
      ? "matches none of them; set -D quorate.source.0=, -D quorate.source.1= and so on " +
        "to a part of each source's file names"
      : `matches sources ${matching.join(" and ")}; each file must belong to one source, ` +
        "so use longer paths, or a copy of the file for a self-join";
  throw new MapReduceError(
    "invalid-job",
    `job "${name}" has ${sources.length} sources, and ${conf.inputFile} ${problem}`,
  );
}

function matchesSource(source: number, conf: JobConf): boolean {
  const paths = conf.get(`quorate.source.${source}.paths`);
  if (paths !== undefined) {
    return (JSON.parse(paths) as string[]).some((path) => contains(path, conf.inputFile));
  }
  const part = conf.get(`quorate.source.${source}`);
  return part !== undefined && part !== "" && conf.inputFile.includes(part);
}

/** Whether `file` is found by the input path `pattern`: a file, a directory or a glob. */
function contains(pattern: string, file: string): boolean {
  const authority = (uri: string): string | undefined => /^[^/]+:\/\/([^/:]+)/.exec(uri)?.[1];
  if (authority(pattern) !== undefined && authority(pattern) !== authority(file)) return false;
  const glob = parseHadoopPath(pattern)
    .path.replace(/^(\.\.?(\/|$))+|\/+$/g, "")
    // These characters are literal in Hadoop's globs.
    .replace(/[()|+@!"]/g, "\\$&");
  // A relative path starts in a working directory that only the submitter knows.
  const rooted = glob.startsWith("/") ? glob : `/**/${glob}`;
  return picomatch.isMatch(parseHadoopPath(file).path, [rooted, `${rooted}/**`], { dot: true });
}
