/** The release whose own tests `pnpm test:previous` runs against the current packages. */
export const PREVIOUS_RELEASE = "8824a718";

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
    file: "packages/cluster/test/empty-replica.long.test.ts",
    tests: [
      "a repair finishes although an added store restarts empty after a first voter has left",
    ],
    reason: "Its run passes, but it also counts one seed's faults, which depend on private timing.",
  },
  {
    file: "packages/kv/test/request-sender.test.ts",
    tests: ["calls from one turn of the event loop > are aborted individually by their signals"],
    reason: "Its mock of the private protocol answers pings, but ignores the request's timeout.",
  },
  {
    file: "packages/replication/test/snapshot-transfer.test.ts",
    tests: [
      "snapshot transfers > an interrupted transfer resumes, even after both sides restart",
      "snapshot transfers > another leader resumes the transfer if it has the same bytes",
      "snapshot transfers > the intact prefix is reused if a crash corrupted the end of a partial file",
      "snapshot transfers > a node retains one partial file, and deletes it when it is replaced or obsolete",
    ],
    reason: "They expect a lost connection to discard a stream whose data and end have arrived.",
  },
  {
    file: "packages/load-balancer/test/mixed-traffic.long.test.ts",
    tests: ["planted bug is found: 'a retry counts as a failed trial'"],
    reason: "It patches private modules, and the policy tolerates that bug in this test's traffic.",
  },
  {
    file: "packages/distributed-lock/test/leaving.test.ts",
    tests: [
      "a caller that does not get a lock > gets mayBlockMs from tryAcquire if the store does not confirm the leave",
    ],
    reason: "It expects a failed try to join the queue, where it blocked other tries.",
  },
  {
    file: "packages/distributed-lock/test/observability.test.ts",
    tests: ["a read that several callers share is in none of their traces"],
    reason: "It expects a try to read the queue, but the store decides it in one step.",
  },
  {
    file: "packages/distributed-lock/test/semaphore.test.ts",
    tests: ["a semaphore > retries a failed read for waiters, and rejects them if it is permanent"],
    reason: "It expects a try to fail with a read that the try does not need.",
  },
  {
    file: "packages/records/test/csv-layout.test.ts",
    tests: [
      String.raw`the layout of a CSV file > rejects "Staff\nname,city\nAnn,Rome\n" and suggests skipRows: 1, which settles it`,
      String.raw`the layout of a CSV file > rejects "Ann,,\nBo,x,y\nCy,z,w\n" and suggests columns, which settles it`,
      ...[
        "title\nAbout us | Acme\nError | 404\n",
        "Page title\nAbout us | Acme\nError | 404\nHome | Acme\nPricing | Acme\n",
        "tags\nred;blue\nsize;42\nnew;sale\n",
        "tags\nred;blue\nsize;42\nnew;sale\nold\nbig;red\n",
        "tags\nred;blue;new\nsize;42;old\nnew;sale\n",
        "title\nAbout | Acme\nError | 404\nHome | Acme\nJobs | Acme\nBlog | Acme\n",
      ].map(
        (text) =>
          `the layout of a CSV file > does not take the header of one column for a title: ${JSON.stringify(text)}`,
      ),
    ],
    reason:
      "The rejection also hit tables that earlier releases read. Such files are read with a warning.",
  },
  {
    file: "packages/distributed-lock/test/zookeeper-store.long.test.ts",
    tests: [
      "on a real ZooKeeper > recreates a queue whose sequence numbers ran out, and retains its record",
    ],
    reason: "It expects a try of a held lock to fail in a join, but that try writes nothing.",
  },
];
