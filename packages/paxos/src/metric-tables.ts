/** The names, types and help texts of the Synod's and the register's metrics in Prometheus. */
import type { MetricTable } from "@quorate/runtime/metrics/internal";
import type { SynodMetrics } from "./driver/synod-node.ts";
import type { RegisterMetrics } from "./register/register-node.ts";

export const SYNOD_METRICS: MetricTable<SynodMetrics> = {
  messagesSent: ["counter", "Messages sent to other nodes."],
  messagesDropped: ["counter", "Messages that the transport could not send."],
  messagesReceived: ["counter", "Messages received."],
  messagesRefused: ["counter", "Received messages that could not be decoded."],
  waiting: ["gauge", "Calls that wait for the chosen value."],
};

export const REGISTER_METRICS: MetricTable<RegisterMetrics> = {
  framesSent: ["counter", "Frames sent to other nodes."],
  framesDropped: ["counter", "Frames dropped because of the transport or a slow disk."],
  framesReceived: ["counter", "Frames received."],
  framesRefused: ["counter", "Received frames that could not be decoded."],
  operations: ["gauge", "Operations in flight or queued."],
  busyKeys: ["gauge", "Keys with operations in flight."],
  promisedKeys: ["gauge", "Keys whose next write from this node takes one round trip."],
  keysInMemory: ["gauge", "Keys whose state is cached in memory."],
  keysOnDisk: ["gauge", "Keys that this acceptor stores."],
  indexBytes: ["gauge", "Size of the in-memory index."],
  logRecords: ["gauge", "Records in the log, including superseded ones."],
  keysToCollect: ["gauge", "Deleted keys that wait for garbage collection."],
  keysCollected: ["counter", "Deleted keys that were collected."],
};
