/** A shop whose calls carry objects, and the operations that the benchmarks run on it. */
import { closedLoop, type Work } from "@quorate/bench";

interface Order {
  readonly id: string;
  readonly customer: string;
  readonly address: string;
  readonly lines: readonly { product: string; quantity: number; cents: number }[];
  readonly isGift: boolean;
  readonly number: number;
}

interface State {
  readonly orders: Map<string, Order>;
  visits: number;
}

interface Receipt {
  readonly id: string;
  readonly total: number;
}

interface Shop {
  readonly state: State;
  readonly actions: { place(state: State, order: Order): Receipt; visit(state: State): number };
  readonly queries: { find(state: State, id: string): Order | undefined };
}

/** A client, or a node. */
interface Caller {
  readonly actions: { place(order: Order): Promise<Receipt> };
  readonly queries: { find(id: string): Promise<{ readonly id: string } | undefined> };
  onChange(listener: () => void, options: { eachAction: true }): () => void;
}

export interface OrderLoad {
  /** With `listened`, the caller also has a listener of each action. */
  readonly operation: "action" | "listened" | "query";
  readonly callers: number;
  /** The size of the Map. An action replaces the oldest order. */
  readonly orders: number;
}

export const shop: Shop = {
  state: { orders: new Map(), visits: 0 },
  actions: {
    place(state, order) {
      state.orders.set(order.id, order);
      return { id: order.id, total: totalOf(order) };
    },
    visit: (state) => ++state.visits,
  },
  queries: { find: (state, id) => state.orders.get(id) },
};

function totalOf({ lines }: Order): number {
  return lines.reduce((total, { quantity, cents }) => total + quantity * cents, 0);
}

/** Each operation checks its result. A query needs the orders to have been placed. */
export function orderWork(caller: Caller, { operation, callers, orders }: OrderLoad): Work {
  let count = 0;
  const nextId = (): string => `order-${10_000_000 + (count++ % orders)}`;
  const place = async (): Promise<void> => {
    const order: Order = {
      id: nextId(),
      customer: `customer-${count % 1_009}`,
      address: `${count % 97} Harbour Street, Newcastle`,
      lines: [
        { product: "tea", quantity: 1 + (count % 4), cents: 480 },
        { product: "honey", quantity: 1, cents: 795 },
      ],
      isGift: count % 5 === 0,
      number: count,
    };
    const { total } = await caller.actions.place(order);
    if (total !== totalOf(order)) throw new Error(`${order.id} has the wrong total`);
  };
  const find = async (): Promise<void> => {
    const id = nextId();
    if ((await caller.queries.find(id))?.id !== id) throw new Error(`${id} was not found`);
  };
  return closedLoop(callers, operation === "query" ? find : place);
}

/** Adds the listener that the load needs, if any, and returns the function that removes it. */
export function listenFor(caller: Caller, { operation }: OrderLoad): () => void {
  return operation === "listened" ? caller.onChange(() => {}, { eachAction: true }) : () => {};
}
