/** Counts of events since a transport started. */
export interface Counters {
  messagesSent: number;
  messagesReceived: number;
  /** Messages dropped because the queue was full or no connection was established. */
  messagesDropped: number;
  /** Messages received for a protocol that had no listener. */
  messagesUnhandled: number;
  requestsSent: number;
  requestsServed: number;
  requestsFailed: number;
  streamsOpened: number;
  streamsAccepted: number;
}

export function newCounters(): Counters {
  return {
    messagesSent: 0,
    messagesReceived: 0,
    messagesDropped: 0,
    messagesUnhandled: 0,
    requestsSent: 0,
    requestsServed: 0,
    requestsFailed: 0,
    streamsOpened: 0,
    streamsAccepted: 0,
  };
}
