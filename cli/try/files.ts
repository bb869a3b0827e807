/** The files that `seedbed try` writes: a scenario for the service as it was found, and a client that uses it. */
import { escapeControls } from "../../runtime/printable.ts";
import type { Known, Spoken } from "../../runtime/guests/look/looked.ts";

export type Found = {
  /** The file of the service, and that of the client, relative to the scenario: "./server.js". */
  readonly service: string;
  readonly client: string;
  /** Made of the name of the service, in lower-case words joined by "-". */
  readonly name: string;
  readonly env: { readonly [name: string]: string };
  readonly replicas: number;
  readonly operations: readonly Asked[];
  readonly remembers: Remembers | null;
};

/** An operation of the workload without its time; `value` absent: each has a word of its own. */
export type Asked = { readonly f: string; readonly value?: unknown };

/** What is written by one request is read by another. */
export type Remembers = { readonly write: string; readonly read: string; readonly keeps: "last" | "all" };

const KINDS = [
  ["partition", "loss", "delay", "hold", "slow-link", "reorder", "kill", "stop", "power-loss", "pause"],
  ["disk-eio", "disk-full", "disk-stall", "clock-step"],
];

/** Up to the 924.6 s of Linux (tcp_retries2): a short timeout would rescue a program that has none of its own. */
const TIMEOUT_SETTING = `    userTimeoutUs: {
      kind: "integer",
      min: 1_000_000,
      max: 924_600_000,
      isLogarithmic: true,
      about: "how long TCP retransmits before it fails with ETIMEDOUT",
    },
`;

/** The link is the one that a scenario without `network` gets. */
const NETWORK = `  network: ({ settings: { latencyUs, isSteady, userTimeoutUs } }) => ({
    stream: { userTimeoutUs },
    link: {
      latency: isSteady
        ? { shape: "constant", minUs: latencyUs, meanUs: latencyUs }
        : { shape: "exponential", minUs: Math.ceil(latencyUs / 4), meanUs: latencyUs, tailPerMillion: 1_000, tailUsMax: 100_000 },
    },
  }),
`;

/** The same scenario with the default TCP timeout, as earlier versions wrote it. */
export function withDefaultTimeout(scenario: string): string {
  return scenario.replace(TIMEOUT_SETTING, "").replace(NETWORK, "");
}

export function scenarioText(found: Found): string {
  const { service, client, name, env, replicas, operations, remembers } = found;
  const options = [
    ...(Object.keys(env).length === 0 ? [] : [`env: ${JSON.stringify(env)}`]),
    ...["mustRun: true"],
  ].join(", ");
  const own = remembers === null ? "" : "remembers, ";
  const checks = remembers === null ? "" : `remembers(${literal(remembers)})`;
  return `/**
 * What must hold of ${inComment(service)} under every fault: it never ends by itself, is
 * back after a crash, answers again when all is well, and then comes to rest.
 * \`seedbed try\` wrote this file; it is yours from here on. What only you know
 * belongs into \`checks\`, and a fault that it need not survive out of \`kinds\`.
 */
import { ${own}scenario } from "seedbed";
import { comesToRest, guest, guestClient } from "seedbed/guests";

/** What clients ask for. */
const requests = [
${operations.map((each) => `  ${literal(each)},\n`).join("")}];

const ask = (request, key, i) => ({ value: \`w\${i}w\`, ...request, key });

export const service = scenario({
  name: "${name}",
  title: ${JSON.stringify(`${service.replace("./", "")} under every fault`)},
  settings: {
    nodes: { kind: "choice", of: [${replicas}], about: "hosts that run the service" },
    healing: { kind: "choice", of: ["all"], about: "each must be back in the end" },
${TIMEOUT_SETTING}  },
${NETWORK}  node: () => guest(${JSON.stringify(service)}, { ${options} }),
  client: guestClient(${JSON.stringify(client)}),
  operations: (random, { clients, nodes }) =>
    Array.from({ length: 200 }, (_, i) => ({
      process: random.below(clients.length),
      afterUs: random.between(1_000, 150_000),
      ...ask(random.pick(requests), random.pick(nodes), i),
    })),
  livenessOperations: (process, { nodes }) =>
    nodes.flatMap((node) =>
      requests.map((request, i) => ({ process, afterUs: 1_000, ...ask(request, node, 1000 + 100 * process + i) })),
    ),
  faults: {
    kinds: [
${KINDS.map((kinds) => `      ${kinds.map((kind) => `"${kind}"`).join(", ")},\n`).join("")}    ],
    killsClients: true,
    intensityPerMille: 2000,
  },
  watch: comesToRest,
  checks: [${checks}],
});
`;
}

/** A client for what the port speaks. */
export function clientText(service: string, port: number, spoken: Spoken): string {
  const head = `/** Uses ${inComment(service)}, as \`seedbed try\` found it. "key" is the host that is asked. */\n`;
  if (spoken.speaks === "websocket") return `${head}${socketClient(port)}`;
  return `${head}${spoken.speaks === "http" ? httpClient(port, spoken.requests) : tcpClient(port)}`;
}

function httpClient(port: number, requests: readonly Known[]): string {
  const bodies = requests.filter(({ body }) => body !== "none").map((known) => `  ${bodyOf(known)},\n`);
  return `const PORT = ${port};
const PATIENCE_MS = 2_000;

/** What each request sends; the word is its own. */
const bodies = {
${bodies.join("")}};

export async function invoke({ f, key, value }) {
  const [method, path] = f.split(" ");
  const body = bodies[f]?.(value);
  const isText = typeof body === "string";
  const answer = await fetch(\`http://\${key}:\${PORT}\${path}\`, {
    method,
    body: isText ? body : JSON.stringify(body),
    headers: body && { "content-type": isText ? "text/plain" : "application/json" },
    signal: AbortSignal.timeout(PATIENCE_MS),
  });
  const text = await answer.text();
  const error = \`\${answer.status} \${text.slice(0, 80)}\`;
  // An error of the client's: it has not happened. One of the server's says nothing about that.
  if (!answer.ok) return { type: answer.status < 500 ? "fail" : "info", error };
  // A read gives the words of earlier requests that it shows.
  return { type: "ok", ...(method === "GET" && { result: text.match(/\\bw\\d+w\\b/g) ?? [] }) };
}
`;
}

function bodyOf({ method, path, fields, body }: Known): string {
  const name = JSON.stringify(`${method} ${path}`);
  if (body === "text") return `${name}: (word) => word`;
  const value = body === "json" ? "word" : "Number.parseInt(word.slice(1))";
  const members = fields.length === 0 ? [`value: ${value}`] : fields.map((field) => `${field}: ${value}`);
  return `${name}: (word) => ({ ${members.join(", ")} })`;
}

function socketClient(port: number): string {
  return `import WebSocket from "ws";

const PATIENCE_MS = 2_000;
/** Not every service answers a word that it does not know. */
const LISTENS_MS = 50;

/** Connects, sends a word and listens for a moment. */
export function invoke({ key, value }) {
  return new Promise((resolve) => {
    const socket = new WebSocket(\`ws://\${key}:${port}/\`);
    const answers = [];
    const end = (outcome) => {
      socket.terminate();
      resolve(outcome);
    };
    setTimeout(end, PATIENCE_MS, { type: "info", error: "no connection" });
    socket.on("message", (data) => answers.push(String(data).slice(0, 80)));
    socket.on("error", (error) => end({ type: "info", error: error.message }));
    socket.on("open", () => {
      socket.send(value);
      setTimeout(() => end({ type: "ok", result: answers }), LISTENS_MS);
    });
  });
}
`;
}

function tcpClient(port: number): string {
  return `import { connect } from "node:net";

const PATIENCE_MS = 2_000;

/** Connects and ends. What the service is asked for is yours to write here. */
export function invoke({ key }) {
  return new Promise((resolve) => {
    const socket = connect({ host: key, port: ${port}, timeout: PATIENCE_MS });
    const end = (outcome) => {
      socket.destroy();
      resolve(outcome);
    };
    socket.on("connect", () => end({ type: "ok" }));
    socket.on("timeout", () => end({ type: "info", error: "no connection" }));
    socket.on("error", (error) => end({ type: "info", error: error.code }));
  });
}
`;
}

/** A plain object as a person writes it: { f: "GET /" }. */
function literal(value: object): string {
  const members = Object.entries(value).map(([name, each]) => `${name}: ${JSON.stringify(each)}`);
  return `{ ${members.join(", ")} }`;
}

/** A path must not end the comment that names it. */
function inComment(file: string): string {
  return escapeControls(file).replaceAll("*/", "*\\/");
}
