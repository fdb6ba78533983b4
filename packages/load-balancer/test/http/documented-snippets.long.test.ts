import { once } from "node:events";
import { readFileSync } from "node:fs";
import type { Server } from "node:http";
import type { AddressInfo } from "node:net";
import { type INestApplication, Logger, type MiddlewareConsumer, Module } from "@nestjs/common";
import { NestFactory } from "@nestjs/core";
import express from "express";
import fastify from "fastify";
import { describe, it, onTestFinished } from "vitest";
import {
  createProxyHandler,
  drainProxy,
  fastifyProxy,
  type ProxyHandlerOptions,
  type ReverseProxy,
  routeUpgrades,
} from "../../src/http/index.ts";
import type { LoadBalancer } from "../../src/index.ts";
import { authenticate, expectGateway, login, mirrorBalancer } from "./gateway.ts";

type Run = (...values: readonly unknown[]) => Promise<unknown>;
const AsyncFunction = (async () => {}).constructor as new (...source: readonly string[]) => Run;

const PAGE = new URL(
  "../../../../docs/reference/load-balancer-http-frameworks.md",
  import.meta.url,
);

/** Runs the page's snippet that contains `marker`, and returns the value of `result` after it. */
async function runSnippet<T>(marker: string, result: string, extra: object = {}): Promise<T> {
  const snippets = readFileSync(PAGE, "utf8").match(/(?<=^```ts fragment\n).*?(?=^```)/gms) ?? [];
  const code = snippets.find((snippet) => snippet.includes(marker)) ?? "";
  const scope = {
    express,
    fastify,
    NestFactory,
    drainProxy,
    fastifyProxy,
    routeUpgrades,
    createProxyHandler: (balancer: LoadBalancer, options?: ProxyHandlerOptions) =>
      createProxyHandler(balancer, { ...options, drainTimeoutMs: 0 }),
    authenticate,
    login,
    balancer: await mirrorBalancer(),
    port: 0,
    ...extra,
  };
  const source = `${code.replaceAll(/^import .*$/gm, "")}\nreturn ${result};`;
  return (await new AsyncFunction(...Object.keys(scope), source)(...Object.values(scope))) as T;
}

const portOf = (server: Server): number => (server.address() as AddressInfo).port;

type Started = readonly [server: Server, shutDown: () => Promise<void>];

describe("the snippets in the proxy's page on frameworks", () => {
  it("Express", async () => {
    const [server, shutDown] = await runSnippet<Started>("express()", "[server, shutDown]");
    if (!server.listening) await once(server, "listening");
    onTestFinished(async () => void (await Promise.all([once(server, "close"), shutDown()])));
    await expectGateway(portOf(server), "/orders?x=1");
  });

  it("Fastify", async () => {
    const [server, shutDown] = await runSnippet<Started>("fastify()", "[app.server, shutDown]");
    onTestFinished(shutDown);
    await expectGateway(portOf(server), "/api/orders?x=1");
  });

  it("NestJS with app.use", async () => {
    class AppModule {
      readonly name = "app";
    }
    Module({})(AppModule);
    Logger.overrideLogger(false);
    const result = "[app.getHttpServer(), shutDown]";
    const [server, shutDown] = await runSnippet<Started>("AppModule", result, { AppModule });
    onTestFinished(shutDown);
    await expectGateway(portOf(server), "/orders?x=1");
  });

  it("NestJS with consumer.apply", async () => {
    let proxy: ReverseProxy | undefined;
    class AppModule {
      async configure(consumer: MiddlewareConsumer): Promise<void> {
        proxy = await runSnippet<ReverseProxy>("consumer.apply", "proxy", { consumer });
      }
    }
    Module({})(AppModule);
    const options = { rawBody: true, logger: false } as const;
    const app: INestApplication<Server> = await NestFactory.create(AppModule, options);
    routeUpgrades(app.getHttpServer());
    await app.listen(0, "127.0.0.1");
    onTestFinished(async () => void (await Promise.all([proxy?.close(), app.close()])));
    await expectGateway(portOf(app.getHttpServer()), "/api/orders?x=1");
  });
});
