/**
 * The error class of all entry points. To declare a cluster, start at `@quorate/cluster/app`.
 *
 * @packageDocumentation
 */
export { ClusterError, type ClusterErrorCode } from "./cluster-error.ts";
