/**
 * A guest that finds out what a service answers when all is well: asks for each candidate and prints one line of JSON
 * for each that the service knows. It knows nothing of the simulation.
 */
import { request } from "node:http";
import type { Candidate } from "./candidates.ts";
import type { Body, Keeps, Known, Spoken } from "./looked.ts";

type Answer = { readonly status: number; readonly text: string };
type Sent = { readonly kind: Body; readonly text: string | null };

const PATIENCE_MS = 5_000;
/** A service that a request has ended is back within this. */
const RESTART_MS = 500;
const NOWHERE = "/seedbed-asks-for-what-is-not-there";

const { host, port, candidates } = JSON.parse(process.argv[2]!) as {
  readonly host: string;
  readonly port: number;
  readonly candidates: readonly Candidate[];
};
const say = (spoken: Spoken): void => console.log(JSON.stringify(spoken));
let words = 0;
const nextWord = (): string => `w${++words}w`;

/** Null: no answer, or none that ends. */
async function ask(method: string, path: string, body: Sent = { kind: "none", text: null }): Promise<Answer | null> {
  const type = body.kind === "text" ? "text/plain" : "application/json";
  const content = body.text === null ? {} : { body: body.text, headers: { "content-type": type } };
  try {
    const signal = AbortSignal.timeout(PATIENCE_MS);
    const answer = await fetch(`http://${host}:${port}${path}`, { method, ...content, signal });
    return { status: answer.status, text: await answer.text() };
  } catch {
    await new Promise((resolve) => setTimeout(resolve, RESTART_MS));
    return null;
  }
}

function upgrades(path: string): Promise<boolean> {
  const headers = {
    ...{ connection: "Upgrade", upgrade: "websocket" },
    ...{ "sec-websocket-key": "c2VlZGJlZCBsb29rcyE9PQ==", "sec-websocket-version": "13" },
  };
  return new Promise((resolve) => {
    const asked = request({ host, port, path, headers, timeout: PATIENCE_MS });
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

/** The bodies that may be right, the likeliest first. */
function bodiesOf({ method, fields }: Candidate, word: string): readonly Sent[] {
  if (method === "GET" || method === "DELETE") return [{ kind: "none", text: null }];
  const text: Sent = { kind: "text", text: word };
  if (fields.length === 0) return [text, { kind: "json", text: JSON.stringify({ value: word }) }];
  const filled = (value: unknown): string => JSON.stringify(Object.fromEntries(fields.map((name) => [name, value])));
  return [{ kind: "json", text: filled(word) }, { kind: "numbers", text: filled(words) }, text];
}

const isSuccess = (answer: Answer | null): boolean => answer !== null && answer.status >= 200 && answer.status < 300;
const isUnknown = ({ status }: Answer): boolean => [404, 405, 426, 501].includes(status);

async function tryOut(candidate: Candidate, nowhere: Answer | null): Promise<Known | null> {
  const { method, path, fields } = candidate;
  let best: { readonly answer: Answer | null; readonly sent: Sent } | null = null;
  for (const sent of bodiesOf(candidate, nextWord())) {
    const answer = await ask(method, path, sent);
    if (best === null || (isSuccess(answer) && !isSuccess(best.answer))) best = { answer, sent };
    if (isSuccess(answer)) break;
  }
  const { answer, sent } = best!; // there is a body to send, if only none
  if (answer !== null && isUnknown(answer)) return null;
  const isAsNowhere = answer?.status === nowhere?.status && answer?.text === nowhere?.text.replaceAll(NOWHERE, path);
  if (isAsNowhere && path !== "/") return null;
  const keeps =
    method !== "GET" && isSuccess(answer) && !["none", "numbers"].includes(sent.kind)
      ? await kept(candidate, sent.kind)
      : null;
  return { method, path, fields, body: sent.kind, status: answer?.status ?? null, keeps };
}

/** Whether a GET of the same path shows what was written: the last word, or all of them. */
async function kept(candidate: Candidate, kind: Body): Promise<Keeps | null> {
  const written: string[] = [];
  for (let i = 0; i < 2; i++) {
    const word = nextWord();
    written.push(word);
    const sent = bodiesOf(candidate, word).find((body) => body.kind === kind)!;
    await ask(candidate.method, candidate.path, sent);
  }
  const shown = await ask("GET", candidate.path);
  if (shown === null || !shown.text.includes(written[1]!)) return null;
  return shown.text.includes(written[0]!) ? "all" : "last";
}

if (await upgrades("/")) say({ speaks: "websocket" });
else {
  const nowhere = { GET: await ask("GET", NOWHERE), POST: await ask("POST", NOWHERE, { kind: "text", text: "w0w" }) };
  const known: Known[] = [];
  for (const candidate of candidates) {
    const found = await tryOut(candidate, nowhere[candidate.method === "GET" ? "GET" : "POST"]);
    if (found !== null) known.push(found);
  }
  const isHttp = nowhere.GET !== null || known.some(({ status }) => status !== null);
  say(isHttp ? { speaks: "http", requests: known } : { speaks: "tcp" });
}
process.exit();
