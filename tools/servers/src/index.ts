/**
 * Real servers for tests and benches: each is a process of this machine, with a folder of its own, that
 * may be killed, paused and started again.
 *
 * @packageDocumentation
 */
export { startEtcd, startEtcdCluster } from "./etcd.ts";
export { freePort } from "./free-port.ts";
export { hasProgram } from "./has-program.ts";
export { noMariadb, startMariadb } from "./mariadb.ts";
export { noPgBouncer, startPgBouncer } from "./pg-bouncer.ts";
export { noPostgres, startPostgres, startStandbyOf } from "./postgres.ts";
export { startRedis } from "./redis.ts";
export { type Ready, ServerProcess } from "./server-process.ts";
export { type Launch, type StartedServer, startServer } from "./start-server.ts";
export { kafkaTool, noKafka, PEERS, startKafka } from "./kafka.ts";
