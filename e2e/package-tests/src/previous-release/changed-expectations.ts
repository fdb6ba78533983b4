/** The release whose own tests `pnpm test:previous` runs against the current packages. */
export const PREVIOUS_RELEASE = "63be3c9d";

/** Tests of the previous release that the current packages must fail. */
export interface ChangedExpectation {
  /** The path in the previous release. */
  readonly file: string;
  /** Full titles, joined with " > ". If omitted, the file cannot be loaded. */
  readonly tests?: readonly string[];
  /** Why the old result was wrong, or which private module the test depends on. */
  readonly reason: string;
}

export const CHANGED_EXPECTATIONS: readonly ChangedExpectation[] = [
  {
    file: "packages/transport/test/inbox.test.ts",
    tests: [
      ...[5, 50, 3_000].map((ms) => `an inbox > passes all chunks in order, at ${ms} ms each`),
      "an inbox > reads to the end of the socket ahead of a slow listener",
      "an inbox > waits for new connections, but then catches up although more keep arriving",
    ],
    reason: "They construct the private Inbox and AcceptPriority without a platform.",
  },
  {
    file: "packages/reference-cluster/test/cluster-folder.test.ts",
    tests: [
      "cluster.json > is read in its earlier formats, and marks a shared log so that earlier versions reject it",
    ],
    reason: "It lists every field of cluster.json, which did not record the initial stores.",
  },
  {
    file: "e2e/interop/test/records-parquet.long.test.ts",
    tests: ["readParquet > names the cause when it cannot read a file"],
    reason: "It expects an error for LZ4, which is supported.",
  },
  {
    file: "packages/mapreduce/test/parquet/older-hyparquet.long.test.ts",
    tests: ["reads with the version of hyparquet that hyparquet-writer installs"],
    reason: "Its resolve hook replaces hyparquet, of which records has its own exact version.",
  },
];
