import { MapReduceError } from "../mapreduce-error.ts";

/**
 * The configuration of a task. Hadoop passes every setting as an environment variable, with `_` in
 * place of each character that is not a letter or a digit.
 */
export interface JobConf {
  /** The URI of the file that the mapper reads, or "stdin" if there is none. */
  readonly inputFile: string;
  /** The offset of the mapper's split in that file, in bytes. */
  readonly inputStart: number | undefined;
  /** The length of the mapper's split, in bytes. */
  readonly inputLength: number | undefined;
  /** Whether the environment contains Hadoop's number of reducers. False in a shell pipeline. */
  readonly isHadoop: boolean;
  /** Whether Hadoop Streaming itself started this process, and so also parses its output. */
  readonly isStreamingChild: boolean;
  /** The number of reducers: Hadoop's setting, else `quorate.partitions`, else 1. */
  readonly partitions: number;
  /** The index of this task among the mappers or among the reducers. */
  readonly partition: number;
  /** The number of bad records that this task may skip: `quorate.skip.bad`, else 0. */
  readonly maxBadRecords: number;
  /** Returns a setting by its dotted name. */
  get(name: string): string | undefined;
}

export type Environment = Readonly<Record<string, string | undefined>>;

/** @throws {MapReduceError} `invalid-job` for an invalid setting. */
export function jobConf(environment: Environment): JobConf {
  const get = (name: string): string | undefined => environment[name.replace(/[^A-Za-z0-9]/g, "_")];
  const getNumber = (name: string, deprecatedName: string): number | undefined => {
    const value = get(name) ?? get(deprecatedName);
    return value === undefined ? undefined : Number(value);
  };
  const partition = getNumber("mapreduce.task.partition", "mapred.task.partition") ?? 0;
  const reducers = getNumber("mapreduce.job.reduces", "mapred.reduce.tasks");
  const skipBad = get("quorate.skip.bad") ?? "0";
  if (!/^\d+$/.test(skipBad)) {
    const message = `quorate.skip.bad must be a non-negative integer, not "${skipBad}"`;
    throw new MapReduceError("invalid-job", message);
  }
  return {
    get,
    inputFile: get("mapreduce.map.input.file") ?? get("map.input.file") ?? "stdin",
    inputStart: getNumber("mapreduce.map.input.start", "map.input.start"),
    inputLength: getNumber("mapreduce.map.input.length", "map.input.length"),
    isHadoop: reducers !== undefined,
    isStreamingChild: get("stream.map.streamprocessor") !== undefined,
    partitions: reducers ?? Number(get("quorate.partitions") ?? 1),
    partition: Number.isInteger(partition) && partition >= 0 ? partition : 0,
    maxBadRecords: Number(skipBad),
  };
}

/** Splits a Hadoop path, which is a URI without percent-encoding, after its authority. */
export function parseHadoopPath(uri: string): {
  readonly scheme: string | undefined;
  readonly path: string;
} {
  const [prefix = "", scheme] = /^([a-z][a-z\d+.-]*):(?:\/\/[^/]*|(?=\/))/i.exec(uri) ?? [];
  return { scheme, path: uri.slice(prefix.length) };
}
