/** The release whose own tests `pnpm test:previous` runs against the current packages. */
export const PREVIOUS_RELEASE = "2fda61ce";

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
    file: "packages/transactions/test/saga.test.ts",
    tests: ["recovery > runs 32 sagas concurrently, and is not blocked by sagas that keep failing"],
    reason:
      "It imitates a crash with an abort, and counts calls on the assumption that an aborted saga " +
      "is not resumed before overdueMs. That wait stalled every saga of a deployment",
  },
  {
    file: "packages/transactions/test/saga.test.ts",
    tests: ["recovery > reports an undefined saga once, retains its records and prunes the others"],
    reason:
      "It imitates a crash with an abort, and lists the store's private keys, which now include the " +
      "release of the aborted saga's claim",
  },
  {
    file: "packages/load-balancer/test/http/documented-snippets.long.test.ts",
    tests: ["Express", "Fastify", "NestJS with app.use"].map(
      (host) => `the snippets in the proxy's reference page > ${host}`,
    ),
    reason:
      "It runs the snippets of today's page with a fixed list of imports, which lacks drainProxy. " +
      "The shutdown of that release's snippets still works",
  },
  {
    file: "packages/kv/test/archive/s3-location.long.test.ts",
    tests: [
      ["https://s3.eu-central-1.amazonaws.com", "https://s3.eu-central-1.amazonaws.com/shop/"],
      ["http://backups.internal:8333/s3/", "http://backups.internal:8333/s3/shop/"],
      ["https://oss-cn-hangzhou.aliyuncs.com", "https://shop.oss-cn-hangzhou.aliyuncs.com/"],
      ["https://cos.ap-guangzhou.myqcloud.com", "https://shop.cos.ap-guangzhou.myqcloud.com/"],
    ].map(
      ([endpoint, url]) => `addressing > by default, a bucket at ${endpoint} has the URL ${url}`,
    ),
    reason: "They call the private function bucketUrl, which is now in runtime",
  },
  ...["s3-objects.long", "s3-signature"].map((name) => ({
    file: `packages/kv/test/archive/${name}.test.ts`,
    reason: "It imports private modules of the S3 client, which is now in runtime",
  })),
];
