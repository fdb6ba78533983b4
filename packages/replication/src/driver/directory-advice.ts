import {
  KEEP_DIRECTORY,
  recoverableProblemOf,
  ReplicationError,
  type ReplicationErrorCode,
} from "../replication-error.ts";
import type { StateMachine } from "../state-machine.ts";

/** The codes with which a node rejects its data. */
const REFUSALS: readonly ReplicationErrorCode[] = ["damaged", "data-lost", "wrong-directory"];
const ADVICE = "To start this node without its data and add it to its cluster again, empty";
const KEEP_PARTS =
  "Keep the old files until you have checked the cluster's data, because they may be its only copy";
/** The errors that already have the advice, or must not get it. */
const ADVISED = new WeakSet<Error>();

/** Marks an error for which emptying the directory is the wrong remedy. */
export function withoutDirectoryAdvice(error: ReplicationError): ReplicationError {
  ADVISED.add(error);
  return error;
}

/** Names the place where a durable machine stores its state. */
export function describeStateOf({ durable }: StateMachine): string {
  return durable?.stateDirectory ?? "the state machine's own storage";
}

/**
 * Adds every directory of a node to an error that rejects its data, because emptying only one of
 * them leaves parts that do not belong together. Returns any other error unchanged.
 */
export function withDirectoryAdvice<E>(
  error: E,
  directory: string,
  machine: StateMachine,
): E | ReplicationError {
  if (!(error instanceof ReplicationError) || !REFUSALS.includes(error.code)) return error;
  if (ADVISED.has(error)) return error;
  const problem = recoverableProblemOf(error);
  const places = machine.durable ? `both ${directory} and ${describeStateOf(machine)}` : directory;
  // A recovery needs all parts of a node, so it is mentioned only by errors that leave them intact.
  const warning = problem === undefined ? KEEP_PARTS : KEEP_DIRECTORY;
  const message = `${problem ?? error.message}. ${ADVICE} ${places}. ${warning}`;
  const advised = new ReplicationError(
    error.code,
    message,
    "cause" in error ? { cause: error.cause } : {},
  );
  ADVISED.add(advised);
  return advised;
}
