import type { WriteOutcome } from "@quorate/kv";
import type { PublishOutcome } from "@quorate/message-queue";
import { expectTypeOf } from "vitest";
import { committed, uncommitted } from "../src/app/index.ts";

declare const written: Promise<WriteOutcome<{ revision: number }>>;
declare const published: Promise<PublishOutcome>;

expectTypeOf(committed(await written)).toEqualTypeOf<{ revision: number }>();
expectTypeOf(await written.then(committed)).toEqualTypeOf<{ revision: number }>();

const outcome = await published;
expectTypeOf(committed(outcome).offset).toEqualTypeOf<number>();
expectTypeOf((await published.then(committed)).duplicate).toEqualTypeOf<true | undefined>();
if (outcome.kind !== "committed") uncommitted(outcome);

type Stored = Extract<Parameters<typeof committed<number>>[0], { kind: "committed" }>;
expectTypeOf<Stored["result"]>().toEqualTypeOf<number>();
type Any = Extract<Parameters<typeof committed>[0], { kind: "committed" }>;
expectTypeOf<Any["result"]>().toBeUnknown();
