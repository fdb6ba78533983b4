import { ReplicationError, type ReplicationErrorCode } from "../../replication-error.ts";

/**
 * Creates the error with which a node refuses to run or apply a call. Its stack has no frames. None
 * would be the caller's, and their paths would make the size of the log's entry, and so the run of
 * a simulation's seed, depend on the installation.
 */
export function refusal(code: ReplicationErrorCode, message: string): ReplicationError {
  const error = new ReplicationError(code, message);
  error.stack = String(error);
  return error;
}
