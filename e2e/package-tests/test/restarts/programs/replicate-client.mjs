import { connect } from "@quorate/raft";
import { callsOf } from "./counts.mjs";
import { load, ready, serverAddress } from "./drill.mjs";

const client = await connect({ nodes: serverAddress });
load(callsOf(client));
ready();

process.once("SIGTERM", () => void client.stop());
