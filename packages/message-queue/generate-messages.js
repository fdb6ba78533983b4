/**
 * Prints the layouts and types of the messages that are served, from the schemas that Apache Kafka publishes in its
 * clients' jar. `../stream/test/peers/fetch` brings that; `pnpm generate` writes the result to `src/kafka`.
 */
import { execFileSync } from "node:child_process";
import { homedir } from "node:os";

const VERSION = "4.1.2";
const { QUORATE_CACHE, XDG_CACHE_HOME = `${homedir()}/.cache` } = process.env;
const JAR = `${QUORATE_CACHE ?? `${XDG_CACHE_HOME}/quorate`}/kafka-${VERSION}/kafka-clients-${VERSION}.jar`;

/** The last version of each. */
const SERVED = {
  Produce: 11,
  Fetch: 13,
  ListOffsets: 7,
  Metadata: 12,
  OffsetCommit: 9,
  OffsetFetch: 9,
  FindCoordinator: 4,
  JoinGroup: 9,
  Heartbeat: 4,
  LeaveGroup: 5,
  SyncGroup: 5,
  DescribeGroups: 5,
  ListGroups: 5,
  SaslHandshake: 1,
  ApiVersions: 4,
  CreateTopics: 7,
  DeleteTopics: 6,
  DeleteRecords: 2,
  InitProducerId: 4,
  AddPartitionsToTxn: 3,
  AddOffsetsToTxn: 3,
  EndTxn: 3,
  TxnOffsetCommit: 3,
  DescribeConfigs: 4,
  SaslAuthenticate: 2,
  CreatePartitions: 3,
  DeleteGroups: 2,
  IncrementalAlterConfigs: 1,
  ListTransactions: 0,
  ConsumerGroupHeartbeat: 1,
  ConsumerGroupDescribe: 1,
};
const TYPES = { bool: "boolean", string: "string", uuid: "string", bytes: "Buffer" };
const NEVER = 99;

function schemaOf(name) {
  const text = execFileSync("unzip", ["-p", JAR, `common/message/${name}.json`], {
    encoding: "utf8",
  });
  return JSON.parse(text.replaceAll(/^\s*\/\/.*/gm, ""));
}

function versionsOf(range = "none") {
  if (range === "none") return [NEVER, NEVER];
  const [from, to = range.endsWith("+") ? NEVER : from] = range.match(/\d+/g).map(Number);
  return [from, to];
}

/** Without tagged fields, all of which may be left out. */
function layoutOf(schema, last, fields = schema.fields) {
  return fields
    .filter(({ tag, versions }) => tag === undefined && versionsOf(versions)[0] <= last)
    .map((field) => {
      const type = field.type.replace("[]", "").replace("records", "bytes");
      const inner = field.fields ?? schema.commonStructs?.find(({ name }) => name === type)?.fields;
      const given = String(field.default ?? "");
      return {
        name: field.name.replace(/^./, (first) => first.toLowerCase()),
        versions: versionsOf(field.versions),
        ...(field.type.startsWith("[]") && { isList: true }),
        ...(field.nullableVersions && { nullFrom: versionsOf(field.nullableVersions)[0] }),
        ...((given === "true" || Number(given)) && {
          otherwise: given === "true" || Number(given),
        }),
        type: inner ? layoutOf(schema, last, inner) : type,
      };
    });
}

function typeOf(layout, mark) {
  const fields = layout.map(({ name, type, isList, nullFrom }) => {
    const one = Array.isArray(type) ? typeOf(type, mark) : (TYPES[type] ?? "number");
    return `${name}${mark}: ${isList ? `readonly ${one}[]` : one}${nullFrom === undefined ? "" : " | null"}`;
  });
  return `{ ${fields.join("; ")} }`;
}

const apis = Object.entries(SERVED).map(([name, last]) => {
  const schema = schemaOf(`${name}Request`);
  return {
    name,
    key: schema.apiKey,
    versions: [versionsOf(schema.validVersions)[0], last],
    flexibleFrom: versionsOf(schema.flexibleVersions)[0],
    request: layoutOf(schema, last),
    response: layoutOf(schemaOf(`${name}Response`), last),
  };
});
const lines = (lineOf) => apis.map((api) => `  ${lineOf(api)}`).join("\n");

console.log(`// Made by \`pnpm generate\` from the message schemas of Apache Kafka ${VERSION} (Apache License 2.0).
import type { Api } from "./wire.ts";

export interface Requests {
${lines(({ name, request }) => `${name}: ${typeOf(request, "")};`)}
}

export interface Responses {
${lines(({ name, response }) => `${name}: ${typeOf(response, "?")};`)}
}

export const APIS: readonly Api<keyof Requests>[] = [
${lines((api) => `${JSON.stringify(api).replaceAll(/"(\w+)":/g, "$1:")},`)}
];`);
