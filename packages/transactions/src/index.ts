/**
 * Distributed transactions as a library: two-phase commit across databases, try-confirm-cancel
 * actions, sagas and an outbox. Any process of a service recovers what another has left unfinished.
 *
 * @packageDocumentation
 */
export type { Verdict } from "./core/coordinator.ts";
export {
  type CommitMessage,
  type MemberState,
  type OutgoingMessage,
  ThreePhaseCommit,
  type ThreePhaseCommitOptions,
} from "./core/three-phase-commit.ts";
export type { DecisionAge, Decisions } from "./decisions.ts";
export type { Action, ActionHandle, Actions } from "./calls.ts";
export type { TransactionKv } from "./kv/kv-access.ts";
export { kv, type KvHandle } from "./kv/kv.ts";
export { http, type HttpOptions } from "./http/http.ts";
export { serveActions } from "./http/serve-actions.ts";
export { kvDecisions } from "./kv/kv-decisions.ts";
export { type LogDecisions, logDecisions, type LogDecisionsDependencies } from "./log-decisions.ts";
export {
  MYSQL_ACTIONS_TABLE,
  type MysqlAction,
  mysqlAction,
  type MysqlActions,
} from "./mysql/mysql-actions.ts";
export type { MysqlHandle, MysqlPool } from "./mysql/mysql-client.ts";
export { MYSQL_DECISIONS_TABLE, mysqlDecisions } from "./mysql/mysql-decisions.ts";
export { type MysqlUndo, mysqlUndo } from "./mysql/mysql-undo.ts";
export { mysql, type MysqlWork } from "./mysql/mysql.ts";
export { MYSQL_UNDO_SCHEMA } from "./mysql/undo-schema.ts";
export { type BindableKnex, bindKnex } from "./orm/bind-knex.ts";
export { type BindableDataSource, bindTypeorm } from "./orm/bind-typeorm.ts";
export { type BindablePrismaClient, prismaClients } from "./orm/prisma-clients.ts";
export type {
  Branch,
  Participant,
  Participants,
  PreparedBranch,
  WithBranch,
} from "./participant.ts";
export {
  ACTIONS_INDEX,
  ACTIONS_TABLE,
  type PostgresAction,
  postgresAction,
  type PostgresActions,
} from "./postgres/postgres-actions.ts";
export type { PostgresHandle, PostgresPool } from "./postgres/postgres-client.ts";
export { DECISIONS_TABLE, postgresDecisions } from "./postgres/postgres-decisions.ts";
export type { DeliveryContext, OutboxMessage } from "./postgres/outbox-batch.ts";
export type { OutboxMetrics } from "./postgres/outbox-metrics.ts";
export {
  type BatchOutboxOptions,
  type Outbox,
  OUTBOX_TABLE,
  type OutboxOptions,
  postgresOutbox,
} from "./postgres/postgres-outbox.ts";
export { type PostgresUndo, postgresUndo } from "./postgres/postgres-undo.ts";
export { guardTable, UNDO_SCHEMA } from "./postgres/undo-sql.ts";
export { postgres, type PostgresWork } from "./postgres/postgres.ts";
export type { InDoubtBranch } from "./recovery.ts";
export type { SagaMetrics } from "./saga/saga-meter.ts";
export type { CompensationContext, SagaContext, SagaStep, SagaSteps } from "./saga/saga-steps.ts";
export type { Saga, SagaOutcome, SagaRunOptions } from "./saga/saga.ts";
export type { OpenSaga, ResolvedSaga, SagaResolution } from "./saga/sagas.ts";
export { StepRefusedError } from "./saga/step-refusal.ts";
export { createTransactions, type Outcome, type Transactions, type Work } from "./transactions.ts";
export type {
  RunOptions,
  TransactionsDependencies,
  TransactionsOptions,
} from "./transactions-options.ts";
export type { TransactionsMetrics } from "./transactions-metrics.ts";
export { TransactionsError, type TransactionsErrorCode } from "./transactions-error.ts";
