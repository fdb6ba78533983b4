// A node of a chat service, or with `nodes` a client under steady load. migration.drill.test.ts
// runs it with the packages of this release or of another.
import { createHash } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import { GCProfiler, setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { connect, replicate } from "@quorate/raft";
import { systemFileSystem } from "@quorate/runtime";

const CALL_INTERVAL_MS = 10;
const TICK_MS = 5;
const ROOMS_PER_CALL = 1_000;
/** The load goes to this many rooms. */
const BUSY_ROOMS = 100;

const { nodes, version, ...place } = JSON.parse(process.argv[2]);
const warnings = [];
process.on("warning", ({ code, message }) => warnings.push(`${code}: ${message}`));

function createRooms(state, from, to) {
  for (let room = from; room < to; room++) {
    const members = [0, 1, 2, 3].map((at) => `user-${room + at}`);
    state.rooms.set(`room-${room}`, {
      createdAt: new Date(this.now),
      members,
      messages: members.map((author) => ({ author, text: `${author} writes `.padEnd(61, "x") })),
      posts: [],
    });
  }
}

const VERSIONS = {
  1: {
    actions: {
      createRooms,
      post(state, room, id) {
        state.rooms.get(room).posts.push(id);
      },
    },
  },
  2: {
    actions: {
      createRooms,
      post(state, room, id) {
        state.rooms.get(room).posts.push(id);
        state.rooms.get(room).unread++;
      },
    },
    migrate(old) {
      for (const room of old.rooms.values()) room.unread = room.posts.length;
      return old;
    },
  },
};

/** Counts the bytes that extend a segment of the log. Padding that is overwritten counts once. */
function watchLog(onBytes) {
  const open = systemFileSystem.open.bind(systemFileSystem);
  systemFileSystem.open = async (path, options) => {
    const file = await open(path, options);
    if (!path.endsWith(".wal")) return file;
    const writeDurably = file.writeDurably.bind(file);
    let end = 0;
    file.writeDurably = (bytes, position) => {
      onBytes(Math.max(0, position + bytes.length - Math.max(end, position)));
      end = Math.max(end, position + bytes.length);
      return writeDurably(bytes, position);
    };
    return file;
  };
}

/** Returns a function that reports the costs since this call. */
function startMeasuring() {
  const costs = { logBytes: 0, blockMs: 0, blockCpuMs: 0, rssBytes: 0, heapBytes: 0 };
  const raise = (name, value) => (costs[name] = Math.max(costs[name], value));
  watchLog((bytes) => (costs.logBytes += bytes));
  // The heap peaks before a collection, which no timer sees during a block.
  const profiler = new GCProfiler();
  profiler.start();
  // Unlike elapsed time, CPU time excludes the other processes of a busy machine.
  const readClocks = () => {
    const { user, system } = process.threadCpuUsage?.() ?? process.cpuUsage();
    return { ms: performance.now(), cpuMs: (user + system) / 1_000 };
  };
  let last = readClocks();
  const tick = () => {
    const now = readClocks();
    raise("blockMs", now.ms - last.ms);
    raise("blockCpuMs", now.cpuMs - last.cpuMs);
    last = now;
  };
  setInterval(tick, TICK_MS);
  // Each report starts a new period, except for the RSS, whose peak the system records per process.
  return () => {
    tick();
    raise("rssBytes", 1_024 * process.resourceUsage().maxRSS);
    raise("heapBytes", process.memoryUsage().heapUsed);
    for (const { beforeGC } of profiler.stop().statistics) {
      raise("heapBytes", beforeGC.heapStatistics.usedHeapSize);
    }
    profiler.start();
    const report = { ...costs };
    for (const name of Object.keys(costs)) costs[name] = 0;
    last = readClocks();
    return report;
  };
}

async function startNode() {
  const takeCosts = startMeasuring();
  const node = await replicate({
    ...place,
    ...VERSIONS[version],
    version,
    state: { rooms: new Map() },
    serveClients: true,
  });
  return {
    async fill(rooms) {
      await node.ready({ timeoutMs: 60_000 });
      for (let from = 0; from < rooms; from += ROOMS_PER_CALL) {
        await node.actions.createRooms(from, Math.min(rooms, from + ROOMS_PER_CALL));
      }
    },
    inspect: () => ({ ...node.status(), ...node.health(), problems: node.explain(), warnings }),
    idleMemory() {
      setFlagsFromString("--expose-gc");
      runInNewContext("gc")();
      const { rss, heapUsed } = process.memoryUsage();
      return { rssBytes: rss, heapBytes: heapUsed };
    },
    takeCosts,
    read: () =>
      node.read(({ rooms }) => {
        const hash = createHash("sha256");
        const posts = [];
        let migratedRooms = 0;
        for (const [name, room] of rooms) {
          hash.update(JSON.stringify([name, room]));
          posts.push(...room.posts);
          if (room.unread === room.posts.length) migratedRooms++;
        }
        return { rooms: rooms.size, migratedRooms, posts, hash: hash.digest("hex") };
      }),
    stop: () => node.stop(),
  };
}

/** Starts calls at a fixed rate, whether or not the earlier ones have finished. */
async function startClient() {
  const client = await connect({ nodes });
  const report = { acknowledged: [], failures: [], longestWaitMs: 0, longestPauseMs: 0 };
  let lastSuccessMs = performance.now();
  const calls = [];
  const post = async (id) => {
    const startedMs = performance.now();
    await client.actions.post(`room-${id % BUSY_ROOMS}`, id).then(
      () => {
        report.acknowledged.push(id);
        report.longestPauseMs = Math.max(report.longestPauseMs, performance.now() - lastSuccessMs);
        lastSuccessMs = performance.now();
      },
      ({ code, message }) => report.failures.push(`${code}: ${message}`),
    );
    report.longestWaitMs = Math.max(report.longestWaitMs, performance.now() - startedMs);
  };
  const load = setInterval(() => calls.push(post(calls.length)), CALL_INTERVAL_MS);
  return {
    /** Resolves once this many further calls have finished. */
    async awaitCalls(count) {
      const total = calls.length + count;
      while (calls.length < total) await sleep(CALL_INTERVAL_MS);
      await calls[total - 1];
    },
    async finish() {
      clearInterval(load);
      await Promise.all(calls);
      return report;
    },
  };
}

const commands = await (nodes ? startClient() : startNode());
process.on("message", ({ name, argument }) => {
  void Promise.resolve(commands[name](argument)).then((result) => process.send({ result }));
});
process.on("disconnect", () => process.exit());
process.send({});
