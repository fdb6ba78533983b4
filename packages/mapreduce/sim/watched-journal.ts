import type { JobJournal } from "../src/cluster/index.ts";
import type { TrackerInput } from "../src/tracker/index.ts";
import type { MapReduceCoverage } from "./mapreduce-coverage.ts";

const COVERED: Partial<Record<TrackerInput["kind"], MapReduceCoverage>> = {
  "worker-joined": "workers joined",
  "worker-lost": "workers lost",
  "attempt-failed": "attempts failed",
  "fetch-failed": "fetches failed",
  "back-up": "backups",
  restarted: "masters restarted",
};

/** Wraps a journal, and records the coverage of the events appended to it. */
export function withCoverage(
  journal: JobJournal,
  cover: (what: MapReduceCoverage) => void,
): JobJournal {
  const lost = new Set<string>();
  let rejoined: string | undefined;
  return {
    open: () => journal.open(),
    append: (record) => {
      const input = JSON.parse(new TextDecoder().decode(record)) as TrackerInput;
      const { kind } = input;
      const what = COVERED[kind];
      if (what) cover(what);
      if (kind === "worker-lost") lost.add(input.worker);
      if (kind === "attempt-finished" && input.worker === rejoined) {
        cover("attempts that ended after their worker was declared dead");
      }
      rejoined = kind === "worker-joined" && lost.has(input.worker) ? input.worker : undefined;
      return journal.append(record);
    },
    close: () => journal.close(),
  };
}
