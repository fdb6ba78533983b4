import { urlSchemeOf } from "@quorate/records/internal";
import { MapReduceError, type MapReduceErrorCode } from "../mapreduce-error.ts";

/**
 * Rejects a URL such as `gs://bucket/key`, which the file system would treat as a relative path
 * below a directory named `gs:`. The message omits the rest of the URL, which may hold a secret.
 */
export function rejectUrl(role: "input" | "output", path: string, code: MapReduceErrorCode): void {
  if (/^s3:[/\\][^/\\]/.test(path)) {
    const message = `the ${role} starts with s3: and one slash, as after path.join(); write s3://BUCKET/KEY`;
    throw new MapReduceError(code, message);
  }
  const scheme = urlSchemeOf(path);
  if (scheme === undefined) return;
  const problem = `the ${role} is a URL (${scheme}://...), which is not supported here`;
  throw new MapReduceError(code, `${problem}; ${advice(role, scheme)}`);
}

function advice(role: "input" | "output", scheme: string): string {
  if (scheme === "file") return "convert it with fileURLToPath() from node:url";
  if (scheme === "hdfs" || scheme === "webhdfs") {
    return "use dfs:/PATH and set QUORATE_DFS to the WebHDFS server's http:// address, or run the job on Hadoop";
  }
  if (scheme === "s3")
    return "s3:// needs runJob or copyToS3, and an input without a disk of its own";
  if (scheme === "s3a" || scheme === "s3n") return "write s3://";
  return role === "input"
    ? 'download or mount the files, pipe them to standard input ("-"), or use customInput'
    : "write to a local directory and upload it afterwards";
}
