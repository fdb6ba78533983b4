import { mkdtemp, rm } from "node:fs/promises";
import { join } from "node:path";
import { defineBench, isSelected, measured } from "@quorate/bench";
import { replicate } from "@quorate/raft";

interface Order {
  readonly id: string;
  readonly dish: string;
  readonly price: number;
}

interface State {
  readonly map: Map<string, Order>;
  readonly array: Order[];
  readonly object: Record<string, Order>;
  readonly prices: Map<string, number>;
}

const PLAIN = "plain objects";
const MAX_RATIO = 3;
const SCANS_PER_RUN = 5;

const SCANS: Record<string, (state: State) => unknown> = {
  "sum over a Map of numbers"({ prices }) {
    let sum = 0;
    for (const price of prices.values()) sum += price;
    return sum;
  },
  "sum over a Map of records"({ map }) {
    let sum = 0;
    for (const order of map.values()) sum += order.price;
    return sum;
  },
  "text search in a Map of records": ({ map }) =>
    [...map.values()].filter(({ dish }) => dish.toLowerCase().includes("soup 777")),
  "top ten of a Map of records": ({ map }) =>
    [...map.values()].toSorted((a, b) => b.price - a.price).slice(0, 10),
  "filter on an array of records": ({ array }) => array.filter(({ price }) => price === 7),
  "find in an array of records": ({ array }) => array.find(({ price }) => price < 0),
  "Object.values of records": ({ object }) =>
    Object.values(object).filter(({ price }) => price === 7),
};

function createState(length: number): State {
  const orders = (): Order[] =>
    Array.from({ length }, (_, at) => ({
      id: `order-${at}`,
      dish: `Soup ${at}`,
      price: (at * 7_919) % 1_000,
    }));
  return {
    map: new Map(orders().map((order) => [order.id, order])),
    array: orders(),
    object: Object.fromEntries(orders().map((order) => [order.id, order])),
    prices: new Map(orders().map(({ id, price }) => [id, price])),
  };
}

/** Measures CPU time, which includes the threads of the garbage collector. */
function timed(scan: () => unknown): () => Promise<{ value: number }> {
  return async () => {
    const before = process.cpuUsage();
    for (let count = 0; count < SCANS_PER_RUN; count++) scan();
    const { user, system } = process.cpuUsage(before);
    return { value: (user + system) / 1_000 / SCANS_PER_RUN };
  };
}

function caseOf(scan: string): string {
  return `replicate() scan, ${scan}`;
}

/** Compares queries that read 100,000 entries with the same functions on plain objects. */
export default defineBench(async (options) => {
  if (!isSelected(options, ...Object.keys(SCANS).map(caseOf))) return [];
  const state = createState(options.quick ? 100 : 100_000);
  const directory = await mkdtemp(join(options.dataDirectory, "replicate-scan-"));
  const node = await replicate({ directory, state, actions: {} });
  try {
    await node.ready({ timeoutMs: 60_000 });
    const rows = [];
    for (const [name, scan] of Object.entries(SCANS)) {
      const row = await measured<string>(options, {
        case: caseOf(name),
        unit: "ms",
        ours: timed(() => node.readLocal(scan)),
        peers: { [PLAIN]: timed(() => scan(state)) },
        goal: ({ ours, peers }) => ({
          goal: MAX_RATIO * peers[PLAIN]!,
          met: ours <= MAX_RATIO * peers[PLAIN]!,
        }),
      });
      rows.push(row);
    }
    return rows;
  } finally {
    await node.stop();
    await rm(directory, { recursive: true, force: true });
  }
});
