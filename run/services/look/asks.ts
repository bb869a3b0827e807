/**
 * A guest that finds out what a service answers when all is well. It prints the name of each request before it sends it,
 * and at the end what the port speaks, as JSON. It knows nothing of the simulation.
 */
import { request } from "node:http";
import { setTimeout as sleep } from "node:timers/promises";
import { isSuccess, type Reply, send, type Template, wordOf } from "../http-request.ts";
import type { Candidate } from "./candidates.ts";
import type { Keeps, Known, Spoken } from "./looked.ts";

const TIMEOUT_MS = 5_000;
/** A service that a request has ended is back within this. */
const RESTART_MS = 2_000;
const NOWHERE = "/seedbed-asks-for-what-is-not-there";
const TEXT_MAX = 500;

const { host, port, candidates } = JSON.parse(process.argv[2]!) as {
  readonly host: string;
  readonly port: number;
  readonly candidates: readonly Candidate[];
};
let last = 0;

async function ask(template: Template, number: number = ++last): Promise<Reply> {
  console.log(`${template.method} ${template.path}`);
  const reply = await send(host, port, template, number, TIMEOUT_MS);
  if (reply.status === null) await sleep(RESTART_MS);
  return reply;
}

function upgrades(path: string): Promise<boolean> {
  const headers = {
    ...{ connection: "Upgrade", upgrade: "websocket" },
    ...{ "sec-websocket-key": "c2VlZGJlZCBsb29rcyE9PQ==", "sec-websocket-version": "13" },
  };
  return new Promise((resolve) => {
    const asked = request({ host, port, path, headers, timeout: TIMEOUT_MS });
    asked.on("upgrade", (_answer, socket) => {
      socket.destroy();
      resolve(true);
    });
    asked.on("response", (answer) => {
      answer.destroy();
      resolve(false);
    });
    asked.on("timeout", () => asked.destroy());
    asked.on("error", () => resolve(false));
    asked.end();
  });
}

const textOf = (reply: Reply): string => (reply.status === null ? reply.error : reply.text);

async function tryOut({ bodies, isDoubtful, isDeclared, ...route }: Candidate, nowhere: Reply): Promise<Known | null> {
  let best: { readonly reply: Reply; readonly template: Template } | null = null;
  for (const template of bodies.length === 0 ? [route] : bodies.map((body) => ({ ...route, body }))) {
    const reply = await ask(template);
    if (best === null || isSuccess(reply)) best = { reply, template };
    if (isSuccess(reply)) break;
  }
  const { reply, template } = best!; // there is a template to send
  const isAsNowhere =
    reply.status === nowhere.status && textOf(reply) === textOf(nowhere).replaceAll(NOWHERE, route.path);
  const isUnknown = [404, 405, 426, 501].includes(reply.status ?? 0) || (isAsNowhere && route.path !== "/");
  // 501 is the service's own statement that the route is not implemented, and no failure.
  if (isDeclared ? reply.status === 501 : isUnknown || (isDoubtful && !isSuccess(reply))) return null;
  const isWritten = isSuccess(reply) && template.body !== undefined;
  const isIdempotent = isWritten && route.headers !== undefined && (await repeats(template));
  const keeps = isWritten ? await kept(template) : null;
  return { ...template, status: reply.status, text: textOf(reply).slice(0, TEXT_MAX), keeps, isIdempotent };
}

async function repeats(template: Template): Promise<boolean> {
  const [first, again, other] = [await ask(template), await ask(template, last), await ask(template)];
  return isSuccess(first) && isSuccess(again) && textOf(again) === textOf(first) && textOf(other) !== textOf(first);
}

/** Whether a GET of the same path shows what was written: the last word, or all of them. */
async function kept(template: Template): Promise<Keeps | null> {
  const [first, second] = [++last, ++last];
  for (const number of [first, second]) await ask(template, number);
  const shown = textOf(await ask({ method: "GET", path: template.path }));
  if (!shown.includes(wordOf(second))) return null;
  return shown.includes(wordOf(first)) ? "all" : "last";
}

async function discover(): Promise<Spoken> {
  if (await upgrades("/")) return { speaks: "websocket" };
  const noRead = await ask({ method: "GET", path: NOWHERE });
  const noWrite = await ask({ method: "POST", path: NOWHERE, body: "$id" });
  const found = new Map<Candidate, Known | null>();
  const tryEach = async (isWanted: (candidate: Candidate) => boolean): Promise<void> => {
    for (const each of candidates.filter(isWanted))
      found.set(each, await tryOut(each, each.method === "GET" ? noRead : noWrite));
  };
  await tryEach(({ method }) => method !== "DELETE");
  // The writes may have created what a read did not find before.
  const isAbsent = (each: Candidate): boolean => found.get(each) === null || found.get(each)?.status === 404;
  await tryEach((each) => each.method === "DELETE" || (each.method === "GET" && isAbsent(each)));
  const requests = [...found.values()].filter((known) => known !== null);
  const isHttp = noRead.status !== null || requests.some(({ status }) => status !== null);
  return isHttp ? { speaks: "http", requests } : { speaks: "tcp" };
}

console.log(JSON.stringify(await discover()));
process.exit();
