/** A test in a NestJS project: Jest, ts-jest and decorators. */
import { Injectable } from "@nestjs/common";
import { Test } from "@nestjs/testing";
import { createRing } from "quorate/consistent-hashing";
import expected from "./tour.json";
import { tour } from "./tour";

@Injectable()
class CacheRouter {
  private readonly ring = createRing({ nodes: ["cache-1", "cache-2", "cache-3"] });

  route(key: string): string {
    return this.ring.locate(key);
  }
}

it("injects a provider that uses a package", async () => {
  const module = await Test.createTestingModule({ providers: [CacheRouter] }).compile();
  expect(module.get(CacheRouter).route("user:42")).toBe("cache-2");
});

it("runs the eight headline packages", async () => {
  expect(await tour()).toEqual(expected);
}, 120_000);
