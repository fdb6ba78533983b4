/**
 * Closes an HTTP server, and resolves when its last connection has ended. `close` alone would
 * destroy the idle connections, on which a client may be sending its next request. The `close` of
 * `net.Server` spares them, but leaks the timer that the HTTP server checks them with.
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
