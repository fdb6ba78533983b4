import type { SimulatedLink } from "@quorate/test-kit/simulated-link";
import type { Decisions } from "../src/decisions.ts";
import type { Branch, Participant, PreparedBranch } from "../src/participant.ts";
import type { CommitSpec } from "./commit-spec.ts";

interface Prepared {
  readonly entries: readonly string[];
  readonly sinceMs: number;
  readonly by: SimulatedLink;
}

/** A database with a table of entries and one of decisions. What is open when it crashes is gone. */
export class SimulatedDatabase {
  readonly name: string;
  /** Told when a process ends what another one, or an earlier life, has prepared. */
  onAdopted: () => void = () => {};
  /** How often each entry was committed. */
  readonly entries = new Map<string, number>();
  readonly prepared = new Map<string, Prepared>();
  readonly #decisions = new Map<string, string>();
  readonly #decidedAtMs = new Map<string, number>();
  readonly #spec: CommitSpec;
  readonly #now: () => number;
  #open = new Set<SimulatedBranch>();

  constructor(name: string, spec: CommitSpec, now: () => number) {
    this.name = name;
    this.#spec = spec;
    this.#now = now;
  }

  crash(): void {
    for (const branch of this.#open) this.rollback(branch);
  }

  begin(branch: SimulatedBranch): void {
    this.#open.add(branch);
    this.#spec.working(transactionOf(branch.name), branch.name);
  }

  write(branch: SimulatedBranch, entry: string): void {
    this.#require(branch);
    branch.entries.push(entry);
  }

  rollback(branch: SimulatedBranch): void {
    if (this.#open.delete(branch)) this.#spec.aborted(transactionOf(branch.name), branch.name);
  }

  prepare(branch: SimulatedBranch): void {
    this.#require(branch);
    this.#open.delete(branch);
    this.prepared.set(branch.name, {
      entries: branch.entries,
      sinceMs: this.#now(),
      by: branch.link,
    });
    this.#spec.prepared(transactionOf(branch.name), branch.name);
  }

  finish(name: string, as: "commit" | "abort", by: SimulatedLink): void {
    const prepared = this.prepared.get(name);
    if (!prepared) return;
    if (prepared.by !== by) this.onAdopted();
    this.prepared.delete(name);
    if (as === "commit") this.#commit(name, prepared.entries);
    else this.#spec.aborted(transactionOf(name), name);
  }

  inDoubt(prefix: string): readonly PreparedBranch[] {
    return [...this.prepared]
      .filter(([name]) => name.startsWith(prefix))
      .map(([name, { sinceMs }]) => ({ name, ageMs: this.#now() - sinceMs }));
  }

  find(keys: readonly string[]): string | undefined {
    return keys.map((key) => this.#decisions.get(key)).find((decision) => decision !== undefined);
  }

  list(prefix: string): readonly { readonly key: string; readonly ageMs: number }[] {
    return [...this.#decidedAtMs]
      .filter(([key]) => key.startsWith(prefix))
      .map(([key, atMs]) => ({ key, ageMs: this.#now() - atMs }));
  }

  remove(key: string): void {
    this.#decisions.delete(key);
    this.#decidedAtMs.delete(key);
  }

  /** @param branch that commits with the decision, or is rolled back without one */
  decide(keys: readonly string[], decision: string, branch?: SimulatedBranch): string {
    if (branch) this.#require(branch);
    const found = this.find(keys);
    if (found !== undefined) {
      if (branch) this.rollback(branch);
      return found;
    }
    for (const key of keys) {
      this.#decisions.set(key, decision);
      this.#decidedAtMs.set(key, this.#now());
    }
    if (branch) {
      this.#open.delete(branch);
      this.#commit(branch.name, branch.entries);
    } else this.#spec.decided(`quorate/${keys[0]}`, decision === "abort" ? "abort" : "commit");
    return decision;
  }

  #commit(name: string, entries: readonly string[]): void {
    for (const entry of entries) this.entries.set(entry, (this.entries.get(entry) ?? 0) + 1);
    this.#spec.committed(transactionOf(name), name);
  }

  #require(branch: SimulatedBranch): void {
    if (!this.#open.has(branch)) throw new Error(`${this.name} has rolled ${branch.name} back`);
  }
}

export interface SimulatedHandle {
  write(entry: string): Promise<void>;
}

/** A transaction of the database, on a connection of a process. */
export class SimulatedBranch implements Branch {
  readonly name: string;
  readonly entries: string[] = [];
  readonly database: SimulatedDatabase;
  readonly link: SimulatedLink;

  constructor(name: string, database: SimulatedDatabase, link: SimulatedLink) {
    this.name = name;
    this.database = database;
    this.link = link;
  }

  /** A connection that breaks ends the transaction, unless what is on its way comes first. */
  call<T>(work: () => T): Promise<T> {
    return this.link.call(work, () => this.database.rollback(this));
  }

  prepare(): Promise<void> {
    return this.call(() => this.database.prepare(this));
  }

  async rollback(): Promise<void> {
    await this.call(() => this.database.rollback(this)).catch(() => {});
  }
}

/** The database as one process reaches it. */
export function participantOf(
  database: SimulatedDatabase,
  link: SimulatedLink,
): Participant<SimulatedHandle> {
  return {
    check: async () => {},
    begin: async (name) => {
      const branch = new SimulatedBranch(name, database, link);
      await branch.call(() => database.begin(branch));
      return branch;
    },
    handle: (use) => ({
      write: (entry) =>
        use((begun) => {
          const branch = begun as SimulatedBranch;
          return branch.call(() => database.write(branch, entry));
        }),
    }),
    finish: (name, as) => link.call(() => database.finish(name, as, link)),
    inDoubt: (prefix) => link.call(() => database.inDoubt(prefix)),
  };
}

export function decisionsOf(database: SimulatedDatabase, link: SimulatedLink): Decisions {
  return {
    start: async () => {},
    decide: (keys, decision) => link.call(() => database.decide(keys, decision)),
    find: (keys) => link.call(() => database.find(keys)),
    commitWith: (branch) => {
      if (!(branch instanceof SimulatedBranch) || branch.database !== database) return undefined;
      return (keys, decision) => branch.call(() => database.decide(keys, decision, branch));
    },
    list: (prefix) => link.call(() => database.list(prefix)),
    remove: (key) => link.call(() => database.remove(key)),
    forget: async () => {},
  };
}

/** Without the participant at the end. */
function transactionOf(branch: string): string {
  return branch.slice(0, branch.lastIndexOf("/"));
}
