/** The transport protocol names that the members of one consensus group use. */
export interface Protocols {
  /** Consensus messages of a node that has no cluster ID. */
  readonly message: string;
  /** Consensus messages that carry the cluster ID, and the greetings that exchange it. */
  readonly cluster: string;
  readonly readIndex: string;
  readonly snapshot: string;
  /** The storage ID check of `Admission`. */
  readonly admission: string;
  readonly forward: string;
}

/** Returns the protocol names of a group. Different groups never share a name. */
export function protocolsOf(algorithm: string, group: string | undefined): Protocols {
  const name = `quorate/${algorithm}`;
  const message = group === undefined ? name : `${name}@${group}`;
  return {
    message,
    cluster: `${message}/cluster`,
    readIndex: `${message}/read-index`,
    snapshot: `${message}/snapshot`,
    admission: `${message}/birth`,
    forward: `${message}/forward`,
  };
}
