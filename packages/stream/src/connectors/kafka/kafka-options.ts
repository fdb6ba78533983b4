import type { BaseOptions } from "@platformatic/kafka";
import {
  is,
  type OptionRules,
  required,
  type Rule,
  secret,
} from "@quorate/runtime/options/internal";

/** The address of a broker: `"host:port"` or `{ host, port }`. */
export type BrokerAddress = string | { readonly host: string; readonly port: number };

/** Connection options shared by `kafkaSource`, `kafkaSink` and `runOnKafka`. */
export interface KafkaOptions<Address extends BrokerAddress = string> {
  /** Bootstrap brokers, as `"host:port"` or `{ host, port }`. The others are discovered. */
  readonly brokers: readonly Address[];
  /** Identifies this program in the brokers' logs and quotas. @default "quorate-stream" */
  readonly clientId?: string;
  /** Enables TLS. Takes the options of `tls.connect`. */
  readonly tls?: NonNullable<BaseOptions["tls"]>;
  /**
   * Enables SASL. Takes `mechanism`, and `username` and `password` or a `token`.
   *
   * Credentials never appear in messages.
   */
  readonly sasl?: NonNullable<BaseOptions["sasl"]>;
  /** Timeout for one request, in ms. @default 30000 */
  readonly requestTimeoutMs?: number;
  /**
   * How long a request is retried while brokers are unreachable or change leaders, in ms. The
   * request then fails with `unavailable`.
   *
   * @default 60000
   */
  readonly retryForMs?: number;
}

const MAX_PORT = 65_535;

const BROKER: Rule = {
  expected: 'host:port without a scheme or credentials, such as "localhost:9092"',
  accepts: (broker) => {
    if (typeof broker !== "string") return typeof Object(broker).host === "string";
    const [, port = "9092"] = broker.split(":");
    return broker !== "" && !broker.includes("@") && Number(port) >= 0 && Number(port) <= MAX_PORT;
  },
};

const SASL: Rule = {
  expected: 'an object such as { mechanism: "SCRAM-SHA-512", username, password }',
  // `sasl: isProduction && { ... }` leaves SASL off.
  accepts: (sasl) => sasl === false || sasl === null || typeof Object(sasl).mechanism === "string",
};

/** Rules for the connection options. A mistaken broker URL may contain a password. */
export const CONNECTION_RULES: OptionRules<KafkaOptions<BrokerAddress>> = {
  brokers: required(secret(nonEmptyArrayOf(BROKER, '["localhost:9092"]'))),
  clientId: is.string,
  tls: secret(is.either(is.object(), is.oneOf(true, false, null))),
  sasl: secret(SASL),
  requestTimeoutMs: is.positiveNumber,
  retryForMs: is.positiveNumber,
};

export function nonEmptyArrayOf(items: Rule, example: string): Rule {
  return {
    expected: `a non-empty array such as ${example}`,
    accepts: (value) => Array.isArray(value) && value.length > 0,
    items,
  };
}

/** Converts validated options to those of the client library. */
export function clientOptions(options: KafkaOptions<BrokerAddress>): BaseOptions {
  const { brokers, clientId = "quorate-stream", requestTimeoutMs = 30_000, tls, sasl } = options;
  return {
    clientId,
    bootstrapBrokers: [...brokers] as BaseOptions["bootstrapBrokers"], // It parses each one separately.
    requestTimeout: requestTimeoutMs,
    ...(tls && { tls }),
    ...(sasl && { sasl }),
  };
}
