/**
 * Records calls of Hono's `app.request`, which bypass any HTTP server. That method is a field of each instance, and
 * Jest has its own module loader. So Hono's source is patched in memory as it is read, to make the constructor publish
 * each instance. No file is modified.
 */
import { subscribe } from "node:diagnostics_channel";
import fs from "node:fs";
import Module from "node:module";
import { BodyCopy, type Log, type Message } from "./log.ts";
import { isInThread } from "../../../runtime/loader/hooks.mjs";

type Fetch = (request: Request, ...rest: unknown[]) => Response | Promise<Response>;
type Hono = { fetch: Fetch; request: (...args: unknown[]) => unknown };
type Loaded = { readonly source?: unknown };
type LoadHook = (url: string, context: unknown, next: (url: string, context: unknown) => Loaded) => Loaded;

const CHANNEL = "seedbed.hono";
const BASE = /[\\/]hono[\\/]dist[\\/](cjs[\\/])?hono-base\.js$/;
const IN_CONSTRUCTOR = "Object.assign(this, ";

/**
 * Starts recording Hono applications. `hasHono` is true if the project has Hono installed. Only then is a module hook
 * registered.
 */
export function recordHono(log: Log, hasHono: boolean): void {
  subscribe(CHANNEL, (app) => watch(app as Hono, log));
  const { readFileSync } = fs;
  const { readFile } = fs.promises;
  fs.readFileSync = ((...args: [string]) => announcing(args[0], readFileSync(...args))) as typeof readFileSync;
  fs.promises.readFile = (async (...args: [string]) => announcing(args[0], await readFile(...args))) as typeof readFile;
  // Newer versions of Node read ES modules without the `fs` functions patched above, so they need a load hook.
  const { registerHooks } = Module as { registerHooks?: (hooks: { load: LoadHook }) => void };
  const load: LoadHook = (url, context, next) => {
    const loaded = next(url, context);
    return BASE.test(url) && loaded.source ? { ...loaded, source: announcing(url, loaded.source) } : loaded;
  };
  if (hasHono && Number.parseInt(process.versions.node, 10) >= 24 && isInThread()) registerHooks?.({ load });
}

function announcing(file: unknown, content: unknown): unknown {
  const found = BASE.exec(String(file));
  if (found === null || String(content).includes(CHANNEL)) return content;
  const [channels, imported] =
    found[1] === undefined
      ? ["seedbedChannels", '\nimport seedbedChannels from "node:diagnostics_channel";\n']
      : ['require("node:diagnostics_channel")', ""];
  const announcement = `${channels}.channel("${CHANNEL}").publish(this), `;
  const text = String(content).replace(IN_CONSTRUCTOR, `${announcement}$&`) + imported;
  return typeof content === "string" ? text : Buffer.from(text);
}

/**
 * Wraps `app.request` to log its exchanges. It builds a Request and passes it to `app.fetch` synchronously, so only
 * that call is intercepted. Other calls of `fetch` come from a server, which is recorded separately.
 */
function watch(app: Hono, log: Log): void {
  const { request } = app;
  app.request = (...args) => {
    const { fetch } = app;
    app.fetch = (input, ...rest) => {
      app.fetch = fetch;
      const copy = input.clone();
      const result = fetch(input, ...rest);
      const record = (response: Response): Response => {
        // A body that fails or never ends is not recorded.
        logExchange(copy, response.clone(), log).catch(() => {});
        return response;
      };
      return "then" in result ? result.then(record) : record(result);
    };
    try {
      return request(...args);
    } finally {
      app.fetch = fetch;
    }
  };
}

async function logExchange(request: Request, response: Response, log: Log): Promise<void> {
  const { pathname, search } = new URL(request.url);
  const [received, sent] = await Promise.all([messageOf(request), messageOf(response)]);
  const { method } = request;
  log({
    kind: "incoming",
    method,
    target: pathname + search,
    request: received,
    status: response.status,
    response: sent,
  });
}

async function messageOf({ headers, body }: Request | Response): Promise<Message> {
  const copy = new BodyCopy();
  const reader = body?.getReader();
  // Do not read a stream of server-sent events. It ends only when all its copies are cancelled.
  const isEndless = headers.get("content-type")?.startsWith("text/event-stream") === true;
  while (reader !== undefined && !isEndless && !copy.isTooLarge) {
    const { done, value } = await reader.read();
    if (done) break;
    copy.add(value);
  }
  reader?.cancel().catch(() => {});
  return { headers: [...headers], body: copy.encoded };
}
