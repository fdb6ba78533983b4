/**
 * The message with which a process refuses a peer that is too old to work beside it.
 *
 * @param peer Names the peer, for example `node "b"`.
 */
export function unsupportedRelease(peer: string): string {
  return (
    `${peer} runs Quorate 0.2.0 or earlier, which cannot work beside this version; ` +
    "upgrade every process to 0.3.0 first, or stop all of them and then upgrade"
  );
}
