/** The functions of a participant that is a Go program. go/workload/server.go is the other half of the protocol. */
import { UsageError } from "../runtime/command/errors.ts";
import type { GoStarter } from "../runtime/guests/go/starter.ts";
import { behavioursOn } from "../sim/behaviours.ts";
import type { Host } from "../sim/host.ts";
import type { Neighbors } from "./definition.ts";
import type { Loaded, Loader } from "./programs.ts";

type Greeting = {
  readonly version: number;
  readonly workload: string;
  readonly functions: { readonly [name: string]: true };
  readonly mistakes: readonly string[];
};
type Reply = { readonly id: number; readonly value?: unknown; readonly error?: string; readonly reason?: string };
/** With `waiter`, the goroutine waits until the callback has finished. */
type Callback = { readonly callback: number; readonly text: string; readonly waiter?: number };
type Send = (name: string, args: readonly unknown[], onReply: (reply: Reply) => void) => void;
type Call = (...args: unknown[]) => unknown;

export type Served = { readonly workload: string; readonly timeoutUs: number };

const VERSION = 1;
const FIRST_ID_WITH_REASON = 0x1_0000_0000;
/** A stall of a goroutine does not last through this many turns with the lock. */
const STALLED_GRANTS_MAX = 4;
const PAGE = "docs/simulation/go.md#libraries";

const serveOf = (workload: string): string =>
  workload === "workload"
    ? "workload.Serve"
    : `workload.Serve${workload === "uniqueIds" ? "UniqueIDs" : workload[0]!.toUpperCase() + workload.slice(1)}`;

/** Throws UsageError for a program that serves no workload. */
export function goLoader({ command, canServe, start }: GoStarter, served: Served): Loader {
  if (!canServe)
    throw new UsageError(
      `${served.workload}(): participant: the Go program ${command} has none of the workload's functions. Its main must call ${serveOf(served.workload)} of the package seedbed/workload.\n${PAGE} has an example.`,
    );
  return { name: command, page: PAGE, load: (host, neighbors) => load(start, { host, neighbors }, served) };
}

function load(
  start: GoStarter["start"],
  { host, neighbors }: { readonly host: Host; readonly neighbors: Neighbors },
  { workload, timeoutUs }: Served,
): Promise<Loaded> {
  const replies = new Map<number, (reply: Reply) => void>();
  const callbacks = new Map<number, Call>();
  const offers = {};
  let count = behavioursOn(host).reportsGoRefusals ? FIRST_ID_WITH_REASON : 0;
  let reason: string | undefined;
  const send: Send = (f, given, onReply) => {
    const id = ++count;
    replies.set(id, onReply);
    const callback = given.find((each) => typeof each === "function");
    if (callback !== undefined) callbacks.set(id, callback as Call);
    write({ id, f, args: given.filter((each) => each !== callback), timeoutUs });
  };
  let write: (message: object) => void;
  return new Promise((resolve) => {
    const hear = (message: Greeting | Reply | Callback): void => {
      if ("version" in message) resolve({ ...loadedOf(message, workload, send, offers), refusal: () => reason });
      else if ("callback" in message) {
        const { callback, text, waiter } = message;
        const done = callbacks.get(callback)!(text); // Go calls only what it was given
        if (waiter !== undefined) host.spawn("callback", () => Promise.resolve(done).then(() => write({ id: waiter })));
      } else {
        if (message.value === "refused") reason = message.reason;
        replies.get(message.id)?.(message);
        replies.delete(message.id);
      }
    };
    // Each write of the program is one message.
    const device = start(host, neighbors, (bytes) => hear(JSON.parse(Buffer.from(bytes).toString())), offers);
    write = (message) => device(`${JSON.stringify(message)}\n`);
  });
}

function loadedOf(greeting: Greeting, wanted: string, send: Send, all: { [name: string]: Call }): Loaded {
  const { version, workload, functions, mistakes } = greeting;
  if (version > VERSION) return { functions: {}, problem: "its package seedbed/workload is newer than this Seedbed." };
  if (workload !== wanted)
    return { functions: {}, problem: `it calls ${serveOf(workload)}, and not ${serveOf(wanted)}.` };
  const remote =
    (name: string): Call =>
    (...args) =>
      new Promise((resolve, reject) =>
        send(name, args, ({ value, error }) => (error === undefined ? resolve(value) : reject(new Error(error)))),
      );
  for (const name of Object.keys(functions)) all[name] = remote(name);
  if (workload === "lock" && "holds" in functions) all["holds"] = holdsOf(send);
  if (workload === "election" && "isLeader" in functions) addTerms(all, remote("isLeader"));
  return { functions: all, ...(mistakes.length > 0 && { problem: mistakes.join(" ") }) };
}

/** The workload needs the answer at once. Go gives that, unless the goroutine stalls: then the last one counts. */
function holdsOf(send: Send): Call {
  let lost: unknown;
  const unanswered = new Set<{ readonly grant: unknown }>();
  return (grant) => {
    const grants = new Set([...unanswered].map((each) => each.grant));
    if (grants.size > STALLED_GRANTS_MAX)
      throw new Error("Holds has never returned for several grants. It must not block.");
    const question = { grant };
    unanswered.add(question);
    send("holds", [grant], ({ value }) => {
      unanswered.delete(question);
      lost = value === true ? lost : grant;
    });
    return lost !== grant;
  };
}

/** The term comes with the answer, since it must be of the same moment. A library without terms gives 0. */
function addTerms(functions: { [name: string]: Call }, ask: Call): void {
  functions["isLeader"] = async () => {
    const answer = (await ask()) as "refused" | { readonly leads: boolean; readonly term: string };
    if (answer === "refused") return false;
    if (answer.leads && answer.term !== "0") functions["token"] = () => answer.term;
    else if (answer.leads) delete functions["token"];
    return answer.leads;
  };
}
