import { execFileSync } from "node:child_process";
import { existsSync, readdirSync } from "node:fs";
import { homedir } from "node:os";
import { join } from "node:path";

/** The directory into which the `fetch` script downloads. */
const cache =
  process.env["QUORATE_CACHE"] ??
  join(process.env["XDG_CACHE_HOME"] ?? join(homedir(), ".cache"), "quorate");

/** The reason for skipping a test, to append to its title. Empty if nothing is missing. */
type Missing = string;

const hadoopDirectory = join(cache, "hadoop-3.5.0");
const JARS = 6;

/** The Java options that run Hadoop in local mode. */
export const hadoop: { readonly missing: Missing; readonly options: readonly string[] } = {
  missing: hadoopMissing(),
  options: [
    "-Xmx512m",
    "-XX:TieredStopAtLevel=1",
    "--add-opens=java.base/java.lang=ALL-UNNAMED",
    "-cp",
    join(hadoopDirectory, "*"),
  ],
};

const yarnDirectory = join(cache, "yarn-3.5.0");

/** The directory with the jars of HDFS and YARN. */
export const yarn: { readonly missing: Missing; readonly directory: string } = {
  directory: yarnDirectory,
  get missing() {
    if (!existsSync(join(yarnDirectory, "fetched"))) return skipped("YARN is missing", " yarn");
    return process.getuid?.() === 0 ? "" : " (skipped: creating namespaces needs root)";
  },
};

const biblePath = join(cache, "bible", "text");

/** The King James Bible as text, one verse per line. */
export const bible: { readonly missing: Missing; readonly path: string } = {
  path: biblePath,
  missing: existsSync(biblePath) ? "" : skipped("the Bible's text is missing"),
};

function hadoopMissing(): Missing {
  const jars = existsSync(hadoopDirectory)
    ? readdirSync(hadoopDirectory).filter((name) => name.endsWith(".jar"))
    : [];
  if (jars.length < JARS) return skipped("Hadoop's jars are missing");
  try {
    execFileSync("javac", ["-version"], { stdio: "ignore" });
    return "";
  } catch {
    return " (skipped: javac is missing; install JDK 25)";
  }
}

function skipped(reason: string, peer = ""): Missing {
  return ` (skipped: ${reason}; run packages/mapreduce/test/peers/fetch${peer})`;
}
