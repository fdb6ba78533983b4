import { defineBench, measured, reportMissingPeer, type Row, type Sample } from "@quorate/bench";
import type { StartedServer } from "@quorate/servers";
import { randomBytes } from "node:crypto";
import { request } from "node:http";
import { setTimeout as sleep } from "node:timers/promises";
import { noHadoop, startHdfs, startMachines } from "../test/machines.ts";

const CALLERS = 16;
const SMALL = randomBytes(4_096);
const DEAD_AFTER_MS = 3_000;
const POLL_INTERVAL_MS = 50;

/** Compares with HDFS over WebHDFS, with three replicas. By default HDFS syncs only metadata. */
export default defineBench(async (options) => {
  if (noHadoop) {
    reportMissingPeer("HDFS", noHadoop);
    return [];
  }
  const megabytes = options.quick ? 1 : 256;
  const durationMs = options.quick ? 50 : 4_000;
  const large = randomBytes(megabytes * 1e6);
  const servers = await startMachines(3);
  try {
    servers.unshift(await startHdfs());
    const [hdfs, ours] = servers as [StartedServer, StartedServer];
    /** `work` returns the amount that it processed. The goal is `times` the rate of HDFS. */
    const row = (
      name: string,
      unit: string,
      times: number,
      work: (server: StartedServer) => Promise<number>,
    ): Promise<Row | undefined> => {
      const rate = (server: StartedServer) => async () => {
        const startMs = performance.now();
        return { value: (1_000 * (await work(server))) / (performance.now() - startMs) };
      };
      return measured(options, {
        case: name,
        unit,
        ours: rate(ours),
        peers: { HDFS: rate(hdfs) },
        goal: ({ ours: value, peers }) => ({
          goal: times * peers.HDFS,
          met: value >= times * peers.HDFS,
        }),
      });
    };
    for (const server of [hdfs, ours])
      await Promise.all([create(server, "/large", large), create(server, "/small/0", SMALL)]);
    let files = 0;
    return [
      await row(`write ${megabytes} MB`, "MB/s", 1, (server) =>
        create(server, "/large", large).then(() => megabytes),
      ),
      await row(
        `read ${megabytes} MB`,
        "MB/s",
        1.5,
        async (server) => (await callWebHdfs(server, "GET", "/large?op=OPEN")) / 1e6,
      ),
      await row(`create 4 KB, ${CALLERS} callers`, "files/s", 10, (server) =>
        countCalls(durationMs, () => create(server, `/small/${++files}`, SMALL)),
      ),
      await row(`read 4 KB, ${CALLERS} callers`, "files/s", 5, (server) =>
        countCalls(durationMs, () => callWebHdfs(server, "GET", "/small/0?op=OPEN")),
      ),
      await row(`status, ${CALLERS} callers`, "files/s", 3, (server) =>
        countCalls(durationMs, () => callWebHdfs(server, "GET", "/small/0?op=GETFILESTATUS")),
      ),
      await measured(options, {
        case: `re-replicate ${megabytes} MB after a kill, with deadAfterMs ${DEAD_AFTER_MS}`,
        unit: "s",
        ours: () => repair(large),
      }),
    ];
  } finally {
    await Promise.all(servers.map((server) => server.stop()));
  }
});

/** Starts four machines and kills the one with the most blocks, other than the one it queries. */
async function repair(content: Buffer): Promise<Sample> {
  const machines = await startMachines(4, DEAD_AFTER_MS);
  try {
    const entry = machines[0]!;
    const holders = async (): Promise<string[][]> => {
      const url = `http://127.0.0.1:${entry.port}/webhdfs/v1/large?op=GETFILEBLOCKLOCATIONS`;
      const { BlockLocations } = (await (await fetch(url)).json()) as {
        BlockLocations: { BlockLocation: { hosts: string[] }[] };
      };
      return BlockLocations.BlockLocation.map(({ hosts }) => hosts);
    };
    await create(entry, "/large", content);
    const before = (await holders()).flat();
    const blocksOf = (at: number): number => before.filter((name) => name === `n${at}`).length;
    const [victim = 1] = [1, 2, 3].toSorted((a, b) => blocksOf(b) - blocksOf(a));
    const startMs = performance.now();
    await machines[victim]!.process.kill();
    const isReplicated = (names: string[]): boolean =>
      names.filter((name) => name !== `n${victim}`).length >= 3;
    while (!(await holders()).every(isReplicated)) await sleep(POLL_INTERVAL_MS);
    return { value: (performance.now() - startMs) / 1_000 };
  } finally {
    await Promise.all(machines.map((machine) => machine.stop()));
  }
}

async function countCalls(durationMs: number, call: () => Promise<unknown>): Promise<number> {
  const endMs = performance.now() + durationMs;
  let done = 0;
  const caller = async (): Promise<void> => {
    for (; performance.now() < endMs; done++) await call();
  };
  await Promise.all(Array.from({ length: CALLERS }, caller));
  return done;
}

function create(server: StartedServer, path: string, body: Buffer): Promise<number> {
  return callWebHdfs(server, "PUT", `${path}?op=CREATE&overwrite=true`, body);
}

/**
 * Follows a redirect and returns the length of the response. It does not use undici, which rejects
 * the unsolicited `100 Continue` that HDFS sends.
 */
async function callWebHdfs(
  { port }: StartedServer,
  method: string,
  target: string,
  body?: Buffer,
): Promise<number> {
  const first = await send(`http://127.0.0.1:${port}/webhdfs/v1${target}&user.name=bench`, method);
  return (first.location ? await send(first.location, method, body) : first).length;
}

function send(
  url: string,
  method: string,
  body?: Buffer,
): Promise<{ length: number; location: string | undefined }> {
  return new Promise((resolve, reject) => {
    const sent = request(url, { method }, (response) => {
      let length = 0;
      if (response.statusCode! >= 400)
        reject(new Error(`${url} responded with ${response.statusCode}`));
      response.on("data", (chunk: Buffer) => (length += chunk.length)).on("error", reject);
      response.on("end", () => resolve({ length, location: response.headers.location }));
    });
    sent.on("error", reject).end(body);
  });
}
