import { noPostgres, startPostgres } from "@quorate/servers";
import pg from "pg";
import { expect, onTestFinished, test } from "vitest";
import {
  blockOf,
  CERTIFICATES,
  createSite,
  EVENTUALLY,
  PROGRAM,
  startLoad,
  STATUS,
  TRANSFER,
} from "./runbook-site.ts";

const EXPORTER = blockOf("export", "replicateSource(");
const UNDONE = blockOf("export", "SELECT undone");
const HISTORY = blockOf("runbook", "quorate-replicate history");
const GET_BEFORE = blockOf("runbook", "get tenants.globex --before");
const RESTORE_PATH = blockOf("runbook", "restore --before");
const BAD_RELEASE = PROGRAM.replace("+= cents", '+= name === "globex" ? 1_000 * cents : cents');
const MEMBERS = ["db1", "db2", "db3"];
const TENANTS = ["acme", "globex", "initech"];

interface Row {
  position: string;
  kind: string;
  args: [tenant: string, id: string, cents: number] | null;
  restored_to: string | null;
  restored_path: string[] | null;
}

const idsIn = (rows: Row[]): string[] => rows.flatMap(({ args }) => args?.[1] ?? []);

/** The calls that no later notice has undone. */
function callsInEffect(rows: Row[]): Row[] {
  let calls: Row[] = [];
  for (const row of rows) {
    if (row.kind === "action") calls.push(row);
    if (row.kind !== "restored") continue;
    const [, tenant] = row.restored_path;
    const isElsewhere = ({ args }: Row) => tenant !== undefined && args[0] !== tenant;
    calls = calls.filter((call) => call.position <= row.restored_to || isElsewhere(call));
  }
  return calls;
}

async function startDatabase() {
  const server = await startPostgres();
  onTestFinished(() => server.stop());
  const url = `postgres://postgres@127.0.0.1:${server.port}/postgres`;
  const pool = new pg.Pool({ connectionString: url });
  onTestFinished(() => pool.end());
  return { url, query: async (text: string): Promise<Row[]> => (await pool.query(text)).rows };
}

test.for(["raft", "paxos"])(
  "%s: the runbook repairs one tenant, and PostgreSQL gets each call once through kills and the loss of all disks",
  { timeout: 600_000 },
  async (algorithm, { skip }) => {
    skip(noPostgres !== undefined, noPostgres);
    const database = await startDatabase();
    const site = await createSite(algorithm);
    const { start, kill, follow, untilStatus, tenant } = site;
    const nodes = MEMBERS.map((name) => site.addresses.get(name));
    const startExporter = () =>
      site.launch("exporter", EXPORTER, { NODES: nodes.join(), DATABASE_URL: database.url });
    const exported = () => database.query("SELECT * FROM changes ORDER BY position");
    const untilExported = (id: string) =>
      expect.poll(async () => idsIn(await exported()), EVENTUALLY).toContain(id);
    const countBuilds = async () =>
      new Set(JSON.parse(await follow(`${STATUS} --json`)).members.map(({ build }) => build)).size;

    await follow(`${CERTIFICATES}\n${blockOf("export", "issue client")}`);
    start(MEMBERS);
    await untilStatus({ exitCode: 0 });
    startExporter();
    const load = await startLoad(site.cwd, nodes, TENANTS);
    await load.progress();
    await untilExported(load.acknowledged.at(-1));

    // The leader's code decides each call, so one node with the bad release is enough.
    expect(await site.stop("db3")).toBe(0);
    start(["db3"], MEMBERS, BAD_RELEASE);
    await untilStatus({ exitCode: 0 });
    expect(await countBuilds()).toBe(2);
    await follow(TRANSFER);
    await load.progress();
    await Promise.all([kill("db3"), kill("exporter")]);
    start(["db3"], MEMBERS);
    await untilStatus({ exitCode: 0 });
    startExporter();
    expect(await countBuilds()).toBe(1);
    const damaged = await tenant("globex");
    expect(damaged.cents).toBeGreaterThan(damaged.orders.length);

    const { changes } = JSON.parse(await follow(`${HISTORY} --limit 100000 --json`));
    const firstBad = changes.find(({ writes }) => writes?.[0].value - writes?.[0].before === 1_000);
    const withPosition = (block: string) => `FIRST_BAD=${firstBad.position}\n${block}`;
    const good = damaged.orders.slice(0, damaged.orders.indexOf(firstBad.args[1]));
    const shown = JSON.parse(await follow(withPosition(`${GET_BEFORE} --json`)));
    expect(shown.value.cents).toBe(good.length);
    expect(await follow(withPosition(RESTORE_PATH), "y\n")).toContain("to undo that");
    await load.progress();
    const repaired = await tenant("globex");
    expect(repaired.cents).toBe(repaired.orders.length);
    expect(repaired.orders.filter((id) => damaged.orders.includes(id))).toEqual(good);

    // The next scheduled backup is an hour away, so only the history can have these calls.
    const backedUp = [...load.acknowledged];
    const last = backedUp.at(-1);
    await expect
      .poll(async () => (await tenant(last.split("_")[0], "--backup backups")).orders, EVENTUALLY)
      .toContain(last);
    await site.loseDisks(MEMBERS);
    start(MEMBERS);
    await untilStatus({ exitCode: 0 });
    await load.progress();
    const countAfterLoss = load.acknowledged.length;
    await load.progress();
    await load.stop();
    const state = new Map<string, string[]>();
    for (const name of TENANTS) {
      const { cents, orders } = await tenant(name);
      expect(cents).toBe(orders.length);
      state.set(name, orders);
      await untilExported(orders.at(-1));
    }
    expect(await site.stop("exporter")).toBe(0);

    const rows = await exported();
    const notices = rows.filter(({ kind }) => kind !== "action");
    expect(notices).toMatchObject([
      { kind: "created" },
      { kind: "restored", restored_path: ["tenants", "globex"] },
      { kind: "restored", restored_path: [] },
    ]);
    const inEffect = Map.groupBy(callsInEffect(rows), ({ args }) => args[0]);
    for (const [name, orders] of state) expect(idsIn(inEffect.get(name))).toEqual(orders);
    expect(idsIn(await database.query(UNDONE))).toContain(firstBad.args[1]);

    // Only calls between the last look at the backups and the loss may be missing.
    const safe = [...backedUp, ...load.acknowledged.slice(countAfterLoss)];
    const rowsById = Map.groupBy(idsIn(rows), (id) => id);
    expect(safe.filter((id) => rowsById.get(id)?.length !== 1)).toEqual([]);
    const kept = new Set([...state.values()].flat());
    expect(safe.filter((id) => !id.startsWith("globex") && !kept.has(id))).toEqual([]);
    // A call that was in flight can be exported, lost and made again. Nothing else has two rows.
    const { restored_to: lostAfter, position: lostBefore } = notices.at(-1);
    const notLost = idsIn(
      rows.filter(({ position }) => position <= lostAfter || position > lostBefore),
    );
    expect(new Set(notLost).size).toBe(notLost.length);
  },
);
