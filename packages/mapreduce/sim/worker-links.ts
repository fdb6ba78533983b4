import { integerBetween, pause } from "@quorate/runtime";
import type { NodeEnvironment } from "@quorate/simulation";
import { TransportError } from "@quorate/transport";
import { encode } from "../src/cluster/json-bytes.ts";
import { SEGMENTS, type SegmentsRequest, type SyncResponse } from "../src/cluster/protocol.ts";
import type { JobQueue } from "./job-queue.ts";
import type { MapReduceCoverage } from "./mapreduce-coverage.ts";

/** Size of the length that precedes a request. */
const LENGTH_BYTES = 4;

export interface LinkDependencies {
  readonly queue: JobQueue;
  readonly workers: readonly string[];
  readonly cover: (what: MapReduceCoverage) => void;
  readonly fail: (error: Error) => void;
}

/** Adds a fault to a worker's transport that random partitions and pauses rarely produce. */
export type LinkFault = (environment: NodeEnvironment, dependencies: LinkDependencies) => void;

/** Two halves of the workers reach the masters but not each other, for the whole run. */
export const splitWorkers: LinkFault = ({ name, transport }, { workers, cover }) => {
  const openStream = transport.openStream.bind(transport);
  transport.openStream = async (to, ...rest) => {
    if (workers.indexOf(name) % 2 === workers.indexOf(to) % 2) return openStream(to, ...rest);
    cover("fetches between workers that never reach each other");
    throw new TransportError("unreachable", `${name} cannot reach ${to}`);
  };
};

/** Some syncs reach a replaced master that has not noticed the end of the previous job. */
export const staleMaster: LinkFault = ({ transport, random }, { queue, cover }) => {
  const request = transport.request.bind(transport);
  transport.request = async (...call) => {
    const { number } = queue.current;
    if (queue.isCalm || number === 0 || random.next() >= 0.01) return request(...call);
    cover("responses from the master of an earlier job");
    const response: SyncResponse = { kind: "join", job: `job-${number - 1}`, step: 0, epoch: 1 };
    return encode(response);
  };
};

/** Repeats fetches seconds later, as a paused reduce would. They must get no other step's output. */
export const lateFetches: LinkFault = ({ transport, clock, random }, { queue, cover, fail }) => {
  const openStream = transport.openStream.bind(transport);
  const repeat = async (to: string, request: Buffer): Promise<void> => {
    await pause(clock, integerBetween(random, 500, 5_000), []);
    const { job, step } = JSON.parse(request.toString("utf8", LENGTH_BYTES)) as SegmentsRequest;
    const stream = await openStream(to, SEGMENTS);
    await stream.write(request);
    await stream.end();
    let response = "";
    for await (const chunk of stream) response += Buffer.from(chunk).toString();
    if (job !== `job-${queue.current.number}`) cover("fetches that outlasted their job");
    // A segment names its origin twice, so that an injected bit flip does not look like another.
    for (const [, origin] of response.matchAll(/"origin":"(\S+) \1"/g)) {
      if (origin !== `${job}/${step}`) fail(new Error(`${job}/${step} got output of ${origin}`));
    }
  };
  transport.openStream = async (to, ...rest) => {
    const stream = await openStream(to, ...rest);
    const write = stream.write.bind(stream);
    stream.write = (bytes) => {
      repeat(to, Buffer.from(bytes)).catch((error: Error) => {
        if (!(error instanceof TransportError)) fail(error);
      });
      return write(bytes);
    };
    return stream;
  };
};
