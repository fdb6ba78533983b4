/**
 * Real servers for tests and benchmarks. Each is a local process with its own directory, and can be
 * killed, paused and restarted.
 *
 * @packageDocumentation
 */
export { startEtcd, startEtcdCluster } from "./etcd.ts";
export { freePort } from "./free-port.ts";
export { SHORT_LIVED_JVM } from "./jvm.ts";
export { findProgram, hasProgram, PEERS } from "./programs.ts";
export { noMariadb, startMariadb } from "./mariadb.ts";
export { noMysql, startMysql } from "./mysql.ts";
export { noPgBouncer, startPgBouncer } from "./pg-bouncer.ts";
export { noPostgres, type PostgresStandby, startPostgres, startStandbyOf } from "./postgres.ts";
export { signalTree } from "./process-tree.ts";
export { startRedis } from "./redis.ts";
export { type Ready, ServerProcess } from "./server-process.ts";
export { type Launch, type StartedServer, startServer } from "./start-server.ts";
export { kafkaTool, noKafka, startKafka } from "./kafka.ts";
export { missingZooKeeper, modeOf, startZooKeeper } from "./zookeeper.ts";
