/**
 * Closes an HTTP server, and resolves when its last connection has ended.
 *
 * The server's `close` calls `closeIdleConnections`, which would destroy connections on which a
 * client may be sending its next request. So that method is disabled during the call. Calling the
 * `close` of `net.Server` instead would spare them too, but would leak the timer with which the
 * HTTP server checks its connections for timeouts.
 */
export function stopListening(server: {
  close(callback: () => void): unknown;
  closeIdleConnections: () => void;
}): Promise<void> {
  const { closeIdleConnections } = server;
  server.closeIdleConnections = () => {};
  const closed = new Promise<void>((resolve) => server.close(() => resolve()));
  server.closeIdleConnections = closeIdleConnections;
  return closed;
}
