import { createHash } from "node:crypto";
import { readdirSync, readFileSync } from "node:fs";
import { join, posix, sep } from "node:path";
import type { Mutant } from "../mutants/mutant.ts";
import { REPOSITORY } from "../target-files.ts";
import { mutationsOf } from "./mutations.ts";

/** The directories that are mutated, and the targets that run them. */
type Targets = Readonly<Record<string, readonly string[]>>;

const CONSENSUS: Targets = {
  "packages/raft/src/core": ["raft-late"],
  "packages/raft/src/storage": ["raft-late"],
  "packages/paxos/src/log/core": ["log-late"],
  "packages/paxos/src/log/storage": ["log-late"],
  "packages/zab/src/core": ["zab-late"],
  "packages/zab/src/storage": ["zab-late"],
  "packages/replication/src/core": ["raft-late", "zab-late", "log-late"],
};
export const TCP: Targets = { "packages/transport/src/tcp": ["tcp"] };
const EXCLUDED_FILES = [
  // Wire formats and the offline recovery commands, which are not steps of a protocol.
  /\/(message-codec|byte-\w+|recover-[\w-]+)\.ts$/,
  // TLS, names, options and adapters, which the simulated sockets do not reach.
  /\/tcp\/(address|certificate|credentials|expiry-warning|identify|name-lookup|options|sockets|to-duplex)\.ts$/,
];

export interface BlindMutant extends Mutant {
  /** Depends on the changed lines, but not on the rest of the file. */
  readonly id: string;
  readonly targets: readonly string[];
}

/** Returns all mutations of some directories, in a random order that `seed` determines. */
export function shuffledMutants(seed: number, directories: Targets = CONSENSUS): BlindMutant[] {
  return Object.entries(directories)
    .flatMap(([directory, targets]) =>
      readdirSync(join(REPOSITORY, directory), { recursive: true, encoding: "utf8" })
        .map((path) => posix.join(directory, ...path.split(sep)))
        .filter((file) => file.endsWith(".ts") && !EXCLUDED_FILES.some((each) => each.test(file)))
        .flatMap((file) => mutantsOf(file, targets)),
    )
    .map((mutant) => ({ mutant, rank: Number.parseInt(hash(`${seed} ${mutant.id}`), 16) }))
    .toSorted((a, b) => a.rank - b.rank)
    .map(({ mutant }) => mutant);
}

function mutantsOf(file: string, targets: readonly string[]): BlindMutant[] {
  const original = readFileSync(join(REPOSITORY, file), "utf8");
  const occurrences = new Map<string, number>();
  return mutationsOf(original).map(({ kind, start, end, text }) => {
    const before = original.slice(0, start);
    const change = `${kind}: ${original.slice(start, end)} → ${text}`.replaceAll(/\s+/g, " ");
    occurrences.set(change, (occurrences.get(change) ?? 0) + 1);
    const id = hash(`${file} ${change} ${occurrences.get(change)}`);
    const bug = `${file}:${before.split("\n").length} ${change}`;
    const planted = before + text + original.slice(end);
    return { id, bug, file, original, planted, hangs: true, targets };
  });
}

function hash(text: string): string {
  return createHash("sha256").update(text).digest("hex").slice(0, 8);
}
