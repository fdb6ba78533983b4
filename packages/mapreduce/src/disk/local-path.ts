import { urlSchemeOf } from "@quorate/records";
import { MapReduceError, type MapReduceErrorCode } from "../mapreduce-error.ts";

/**
 * Rejects a URL such as `s3://bucket/key`, which the file system would treat as a relative path
 * below a directory named `s3:`. The message omits the rest of the URL, which may hold a secret.
 */
export function rejectUrl(role: "input" | "output", path: string, code: MapReduceErrorCode): void {
  const scheme = urlSchemeOf(path);
  if (scheme === undefined) return;
  const problem = `the ${role} is a URL (${scheme}://...), but only local paths and dfs:/ paths are supported`;
  throw new MapReduceError(code, `${problem}; ${advice(role, scheme)}`);
}

function advice(role: "input" | "output", scheme: string): string {
  if (scheme === "file") return "convert it with fileURLToPath() from node:url";
  if (scheme === "hdfs" || scheme === "webhdfs") {
    return "use dfs:/PATH and set QUORATE_DFS to the WebHDFS server's http:// address, or run the job on Hadoop";
  }
  return role === "input"
    ? 'download or mount the files, pipe them to standard input ("-"), or use customInput'
    : "write to a local directory and upload it afterwards";
}
