import type { IncomingMessage, Server } from "node:http";
import type { AddressInfo } from "node:net";
import { type INestApplication, type MiddlewareConsumer, Module } from "@nestjs/common";
import { NestFactory } from "@nestjs/core";
import { ExpressAdapter } from "@nestjs/platform-express";
import { FastifyAdapter } from "@nestjs/platform-fastify";
import { describe, expect, it, onTestFinished } from "vitest";
import { type ReverseProxy, routeUpgrades } from "../../src/http/index.ts";
import { EXACT_JSON, expectGateway, login, postJson, proxyToMirror } from "./gateway.ts";

type Platform = "Express" | "Fastify";

async function createApp(module: new () => object, platform: Platform, rawBody = false) {
  Module({})(module);
  const adapter = platform === "Express" ? new ExpressAdapter() : new FastifyAdapter();
  return NestFactory.create(module, adapter, { rawBody, logger: false });
}

async function start(app: INestApplication): Promise<number> {
  const server = app.getHttpServer() as Server;
  routeUpgrades(server);
  await app.listen(0, "127.0.0.1");
  onTestFinished(() => app.close());
  return (server.address() as AddressInfo).port;
}

/** A module that closes the proxy when the application shuts down. */
function closingModule(proxy: ReverseProxy) {
  return class {
    beforeApplicationShutdown(): Promise<void> {
      return proxy.close();
    }
  };
}

async function startWithConsumer(platform: Platform, rawBody: boolean): Promise<number> {
  // NestJS removes everything that the route's wildcard matched from `request.url`.
  const proxy = await proxyToMirror({
    rewriteRequest(upstream, request) {
      upstream.path = (request as IncomingMessage & { originalUrl: string }).originalUrl;
    },
  });
  class GatewayModule extends closingModule(proxy) {
    configure(consumer: MiddlewareConsumer): void {
      consumer.apply(login, proxy).forRoutes("api/*path");
    }
  }
  return start(await createApp(GatewayModule, platform, rawBody));
}

describe.each(["Express", "Fastify"] as const)("NestJS on %s", (platform) => {
  it("app.use applies middleware and the mount path to JSON requests and WebSockets", async () => {
    const proxy = await proxyToMirror();
    const app = await createApp(closingModule(proxy), platform);
    app.use("/api", login);
    app.use("/api", proxy);
    await expectGateway(await start(app), "/orders?x=1");
  });

  it("consumer.apply with rawBody applies middleware to JSON requests and WebSockets", async () => {
    await expectGateway(await startWithConsumer(platform, true), "/api/orders?x=1");
  });

  it("consumer.apply without rawBody forwards the exact JSON or names that option", async () => {
    const response = await postJson(await startWithConsumer(platform, false), "/api/orders");
    expect(response).toContain(platform === "Express" ? "{ rawBody: true }" : EXACT_JSON);
  });
});
