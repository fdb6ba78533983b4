/** Builds the arguments of Hadoop Streaming for a packaged job. */
import { createHash } from "node:crypto";
import { basename } from "node:path";
import { pathToFileURL } from "node:url";
import { ByteSink } from "../codec/bytes.ts";
import type { Input } from "../input/input.ts";
import type { Job } from "../job/job.ts";
import { MapReduceError } from "../mapreduce-error.ts";
import { parseHadoopPath } from "./job-conf.ts";
import { outputToLines } from "./output-to-lines.ts";
import { hasOtherEncoding } from "./partial-file.ts";
import {
  checkReadsLines,
  MIN_CSV_SPLIT_BYTES,
  MIN_SPLIT_SIZE,
  RECORD_DELIMITER,
  WHOLE_FILES,
} from "./remote-file.ts";
import {
  KEY_FIELD_PARTITIONER,
  KEY_FIELDS,
  keyFields,
  PARTITIONER_OPTIONS,
  partitionerOptions,
} from "./shuffle-settings.ts";
import { checkReadsFiles } from "./task-input.ts";

export interface HadoopJobOptions {
  /** The path of the packaged job. */
  readonly bundle: string;
  /** The contents of the packaged job. */
  readonly source: string;
  /** The Hadoop paths of each source. */
  readonly inputs: readonly (readonly string[])[];
  readonly output: string;
  /** The number of reducers. Ignored for a job without a reduce function. */
  readonly partitions: number;
  /** The Node.js executable on the cluster's nodes. */
  readonly node: string;
  /** Local files to copy into each task's working directory. */
  readonly files?: readonly string[] | undefined;
  /** Further Hadoop settings, each as `name=value`. */
  readonly define?: readonly string[] | undefined;
  /** Whether each file is read by one mapper, even if its format could be split. */
  readonly wholeFiles?: boolean | undefined;
  /** The header line of CSV files. With it, Hadoop may split them. */
  readonly columns?: string | undefined;
  /** The number of bad records that each task may skip. */
  readonly skipBad?: number | undefined;
}

/**
 * Returns the name of the packaged job in a task's working directory. In local mode, all jobs that
 * start in one directory create their links there, and each removes its link when it ends. The name
 * therefore depends on the code, and on the output, which differs between concurrent runs.
 */
function taskFileName({ source, output }: HadoopJobOptions): string {
  const digest = createHash("sha256").update(`${output}\0`).update(source).digest("hex");
  return `quorate-job-${digest.slice(0, 16)}.mjs`;
}

/**
 * Returns the paths of each source: `given` if present, else those of the job's inputs.
 *
 * @throws {MapReduceError} `invalid-job` for an input or path that Hadoop cannot read.
 */
export function hadoopInputs(job: Job, given: readonly string[] | undefined): string[][] {
  const { sources } = job;
  if (given && sources.length > 1 && given.length !== sources.length) {
    invalid(`job "${job.name}" has ${sources.length} sources; give --input one path for each`);
  }
  const inputs = sources.map(({ input }, source) => {
    checkReadsFiles(input);
    const paths = given && sources.length > 1 ? [given[source]!] : (given ?? input.paths);
    if (!paths) invalid(`the input of job "${job.name}" has no paths; give them with --input`);
    for (const path of paths) checkPath(path, input);
    return [...paths];
  });
  const all = inputs.flatMap((paths) => [...new Set(paths)]);
  const shared = all.find((path, index) => all.indexOf(path) !== index);
  if (shared !== undefined) {
    invalid(`two sources read ${shared}, which a mapper cannot distinguish; use a copy for one`);
  }
  return inputs;
}

function checkPath(path: string, input: Input): void {
  if (path === "-" || path.startsWith("dfs:")) {
    invalid(`Hadoop cannot read ${path}; give a Hadoop path with --input`);
  }
  if (/\*\*|[!?*+@]\(|\{[^}]*\.\.[^}]*\}/.test(path)) {
    invalid(`Hadoop's globs have no **, extglobs or ranges, as in ${path}; name a directory`);
  }
  if (path.replace(/\{[^}]*\}/g, "").includes(",")) {
    invalid(`Hadoop would split the path ${path} at its comma; write ? in place of the comma`);
  }
  const { scheme } = parseHadoopPath(path);
  if (scheme !== undefined && scheme !== "file") checkReadsLines(input, path);
}

/**
 * Returns the arguments that follow `hadoop jar hadoop-streaming.jar`, as pairs of flag and value.
 *
 * @throws {MapReduceError} `invalid-job` if the job or an option cannot work on Hadoop.
 */
export function hadoopArguments(job: Job, options: HadoopJobOptions): [string, string][] {
  const { bundle, inputs, output, partitions, node, files = [], define = [] } = options;
  // Opening the output reveals most formats that are not lines.
  outputToLines(job.output, { partition: 0, isStreamingChild: true }, new ByteSink()).close();
  const settings = { ...inputSettings(job, options), ...shuffleSettings(job) };
  for (const setting of define) {
    const name = /^([^=]+)=/.exec(setting)?.[1];
    if (name === undefined) invalid(`-D takes name=value, not ${JSON.stringify(setting)}`);
    if (Object.hasOwn(settings, name)) invalid(`-D ${name} conflicts with a setting the job needs`);
  }
  // Hadoop splits a task's command at spaces, understands quotes, and has no escape character.
  if (node.includes('"')) invalid(`--node must not contain a double quote: ${node}`);
  const taskFile = taskFileName(options);
  const task = (role: string): string =>
    `${/[ ']/.test(node) ? `"${node}"` : node} ${taskFile} ${role}`;
  const shipped = [
    fileUri("--bundle", bundle, taskFile),
    ...files.map((file) => fileUri("--file", file)),
  ];
  const allSettings = [
    `mapreduce.job.name=${job.name}`,
    ...Object.entries(settings).map(([name, value]) => `${name}=${value}`),
    ...define,
  ];
  // Hadoop requires the generic options, -D and -files, before the others.
  const result = allSettings.map((setting): [string, string] => ["-D", setting]);
  result.push(["-files", shipped.join(",")]);
  for (const path of inputs.flat()) result.push(["-input", path]);
  result.push(["-output", output], ["-mapper", task("map")]);
  if (job.kind === "reduce") {
    result.push(["-reducer", task("reduce")]);
    if (partitionerOptions(job)) result.push(["-partitioner", KEY_FIELD_PARTITIONER]);
  }
  result.push(["-numReduceTasks", String(job.kind === "reduce" ? partitions : 0)]);
  return result;
}

function inputSettings({ sources }: Job, options: HadoopJobOptions): Record<string, string> {
  const { inputs, columns, skipBad, wholeFiles } = options;
  const settings: Record<string, string> = {
    "mapreduce.input.fileinputformat.input.dir.recursive": "true",
    [RECORD_DELIMITER]: "\n",
  };
  // A task opens a file: URI itself, and can then split any format that a local run can.
  const remote = sources
    .filter((_, source) => inputs[source]!.some((path) => !path.startsWith("file:")))
    .map(({ input }) => input);
  const csv = remote.flatMap((input) => input.csv ?? []);
  if (columns !== undefined && csv.some(({ multiline }) => multiline !== false)) {
    invalid("--columns lets Hadoop split CSV files, which needs the option multiline: false");
  }
  if (wholeFiles || remote.some(hasOtherEncoding) || (csv.length > 0 && columns === undefined)) {
    settings[MIN_SPLIT_SIZE] = WHOLE_FILES;
  } else if (csv.length > 0) {
    settings[MIN_SPLIT_SIZE] = String(MIN_CSV_SPLIT_BYTES);
  }
  if (skipBad !== undefined) settings["quorate.skip.bad"] = String(skipBad);
  if (columns !== undefined) settings["quorate.columns"] = columns;
  if (sources.length > 1) {
    for (const [source, paths] of inputs.entries()) {
      settings[`quorate.source.${source}.paths`] = JSON.stringify(paths);
    }
  }
  return settings;
}

/**
 * With `keyonlytext`, Hadoop stores each output line unchanged instead of appending a tab to those
 * without one. That setting would also apply to the lines of a `-combiner` and break it, so the
 * mapper does the combining.
 */
function shuffleSettings(job: Job): Record<string, string> {
  if (job.kind === "map") return { "stream.map.output": "keyonlytext" };
  const partitioner = partitionerOptions(job);
  return {
    [KEY_FIELDS]: String(keyFields(job)),
    ...(partitioner !== undefined && { [PARTITIONER_OPTIONS]: partitioner }),
    ...(job.combine && { "quorate.map.combine": "true" }),
    "stream.reduce.output": "keyonlytext",
  };
}

/** Returns an element of `-files`. Hadoop parses it twice, so no escaping protects a character. */
function fileUri(flag: string, path: string, linkName = basename(path)): string {
  const absolute = decodeURIComponent(pathToFileURL(path).pathname);
  const [character] = /[\s\p{Cc},#%?*"<>\\^`{|}[\]]/u.exec(absolute) ?? [];
  if (character === undefined) return `file://${absolute}#${linkName}`;
  invalid(
    `Hadoop cannot copy ${absolute} to its tasks, because the path contains ` +
      `${JSON.stringify(character)}; give ${flag} a path without that character`,
  );
}

function invalid(message: string): never {
  throw new MapReduceError("invalid-job", message);
}
