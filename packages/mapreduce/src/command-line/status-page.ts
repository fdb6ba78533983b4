import { once } from "node:events";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { messageOf } from "@quorate/runtime/options/internal";
import type { JobProgress } from "../executors/job-progress.ts";
import { MapReduceError } from "../mapreduce-error.ts";
import { describeProgress, phaseName, shareDone } from "./progress-view.ts";

const HOST = "127.0.0.1";

/** An element of `phases` in the response of `/status`. */
interface PhaseStatus {
  readonly phase: string;
  /** The completed fraction, from 0 to 1. */
  readonly share: number;
  /** The progress as text. */
  readonly words: string;
}

/** Serves a job's progress on loopback: as a page at `/`, and as JSON at `/status`. */
export class StatusPage implements AsyncDisposable {
  readonly #job: string;
  readonly #server = createServer((request, response) => this.#respond(request, response));
  readonly #phases = new Map<string, PhaseStatus>();
  readonly #startedAtMs = new Map<string, number>();

  private constructor(job: string) {
    this.#job = job;
  }

  /**
   * @param port 0 selects a free port.
   * @throws {MapReduceError} `invalid-job` if the port is unavailable.
   */
  static async start(job: string, port: number): Promise<StatusPage> {
    const page = new StatusPage(job);
    try {
      await once(page.#server.listen(port, HOST), "listening");
    } catch (cause) {
      const message = `the status page cannot listen on port ${port}: ${messageOf(cause)}`;
      throw new MapReduceError("invalid-job", message, { cause });
    }
    return page;
  }

  get url(): string {
    return `http://${HOST}:${(this.#server.address() as AddressInfo).port}/`;
  }

  show(progress: JobProgress): void {
    const phase = phaseName(progress);
    const startedAtMs = this.#startedAtMs.getOrInsert(phase, progress.elapsedMs);
    const words = describeProgress(progress, progress.elapsedMs - startedAtMs);
    this.#phases.set(phase, { phase, share: shareDone(progress), words });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#server.close();
    this.#server.closeAllConnections();
    await once(this.#server, "close");
  }

  #respond({ method, url = "" }: IncomingMessage, response: ServerResponse): void {
    const send = (status: number, type: string, body: string): void => {
      response.writeHead(status, { "content-type": `${type}; charset=utf-8` }).end(body);
    };
    const path = method === "GET" || method === "HEAD" ? url.split("?")[0] : undefined;
    if (path === "/") return send(200, "text/html", renderPage(this.#job));
    if (path !== "/status") return send(404, "text/plain", "Not found");
    const status = { job: this.#job, phases: [...this.#phases.values()] };
    send(200, "application/json", JSON.stringify(status));
  }
}

const STYLE = `
  :root { color-scheme: light dark; font: 16px/1.5 system-ui, sans-serif }
  body { max-width: 46rem; margin: 3rem auto; padding: 0 1rem }
  progress { width: 100%; height: 1.2rem }
  li { list-style: none; margin: 1.5rem 0 } ul { padding: 0 }`;

const SCRIPT = `
  const list = document.querySelector("ul");
  async function poll() {
    try {
      const { phases } = await (await fetch("status")).json();
      list.replaceChildren(...phases.map(({ phase, share, words }) => {
        const item = document.createElement("li");
        const bar = document.createElement("progress");
        bar.value = share;
        item.append(phase, ": ", Math.floor(100 * share) + " %", bar, words);
        return item;
      }));
      setTimeout(poll, 1000);
    } catch { document.querySelector("p").textContent = "The job is no longer running." }
  }
  poll();`;

function renderPage(job: string): string {
  const title = job.replace(/[&<>]/g, (character) => `&#${character.charCodeAt(0)};`);
  return `<!doctype html>
<html lang="en">
  <meta charset="utf-8" />
  <title>${title}</title>
  <style>${STYLE}</style>
  <h1>${title}</h1>
  <p></p>
  <ul></ul>
  <script type="module">${SCRIPT}</script>
</html>`;
}
