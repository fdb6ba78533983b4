import type { RecoverDependencies, RecoverOptions } from "@quorate/replication/driver";
import type { Consensus } from "@quorate/replication/member";
import type { Change } from "@quorate/replication/replicate";
import { callOperation } from "@quorate/replication/replicate/internal";
import { createBackupLab, TO } from "./backup-lab.ts";
import type { Node, Options } from "./lab.ts";

export type Recover = (
  options: RecoverOptions,
  dependencies: RecoverDependencies,
) => Promise<unknown>;

export const MINUTE = 60_000;
export const SMALL_LOG = { snapshotAfterBytes: 1_000, catchUpEntries: 1 };
export const SHOP: Options = {
  state: { soup: 1_000, tenants: new Map([[7, { usage: 0, tags: new Set(), log: [] }]]) },
  events: {},
  actions: {
    buy(this: any, state: any, count: number) {
      if (count > state.soup) throw new Error("sold out");
      this.emit("sold", count);
      return (state.soup -= count);
    },
    use(state: any, id: number, usage: number) {
      const tenant =
        state.tenants.get(id) ??
        state.tenants.set(id, { usage: 0, tags: new Set(), log: [] }).get(id);
      tenant.usage += usage;
      tenant.tags.add(`used ${usage}`);
      tenant.log.push(usage);
    },
    buyLater(this: any, _state: any, count: number, afterMs: number) {
      this.schedule(`buy ${count}`, this.now + afterMs, "buy", count);
    },
    announce(this: any, _state: any, topic: string, label: unknown, _padding: string) {
      this.emit(topic, label);
    },
    pad: (_state: any, text: string) => text.length,
  },
  serveClients: true,
  history: true,
} as Options;
export const BACKED_UP: Options = { ...SHOP, backups: { to: TO } };

export const textOf = (change: any): string =>
  change.kind === "action" ? `${change.action} ${change.args}` : change.kind;

export function createHistoryLab(consensus: Consensus) {
  const lab = createBackupLab(consensus);
  const operator = lab.network.transport("operator");
  const started = operator.start();
  return {
    ...lab,
    read: (source: Pick<Node, "changes">, count: number, after?: string): Promise<any[]> => {
      const take = async (): Promise<Change[]> => {
        const changes: Change[] = [];
        for await (const change of source.changes({ after }))
          if (changes.push(change) === count) break;
        return changes;
      };
      return lab.done(take());
    },
    operate: (node: string, name: "getAt" | "history" | "restoreAt", args: object): Promise<any> =>
      lab.done(
        started.then(() =>
          callOperation(operator, node, name, args as never, {
            signal: new AbortController().signal,
          }),
        ),
      ),
    buyEach: async (node: Node, counts: readonly number[]): Promise<void> => {
      for (const count of counts) await lab.done(node.actions.buy(count));
    },
    /** Includes the open segments only once a snapshot or a reader has had them written. */
    filesOn: (address: string): Promise<string[]> =>
      lab.disks
        .get(address)!
        .list("/data/history")
        .catch(() => []),
  };
}
