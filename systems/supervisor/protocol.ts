/** The datagrams between the scheduler, the resource manager and the agents: JSON with a CRC-32 and a format number. */
import type { Address, Codec, Host } from "../../sim/host.ts";
import { DecodeError } from "../kit/decode-error.ts";
import { jsonCodec } from "../kit/json-codec.ts";
import type { AgentReport, Member, MemberStatus, Remains, Start, Task } from "./driver.ts";

export const MANAGER_PORT = 5050;
export const AGENT_PORT = 5051;
const FIRST_TASK_PORT = 10_000;
const TASK_PORTS = 10_000;
const FORMAT = 1;

/** For each type of request, its fields and the type of its reply. A request that fails gets no reply. */
type Calls = {
  readonly survey: [object, readonly AgentReport[]];
  /** Lets clients find the task that is running on an agent, if any. */
  readonly locate: [object, Task | null];
  readonly launch: [{ readonly task: Task; readonly start: Start }, null];
  readonly stop: [{ readonly task: Task }, Remains];
  readonly destroy: [{ readonly task: Task }, true];
  readonly status: [{ readonly task: Task }, MemberStatus | null];
  readonly members: [{ readonly task: Task }, readonly Member[] | null];
  readonly add: [{ readonly task: Task; readonly peerUrl: string }, null];
  readonly promote: [{ readonly task: Task; readonly id: string }, null];
  readonly remove: [{ readonly task: Task; readonly id: string }, null];
};

export type Request = { [T in keyof Calls]: { readonly type: T } & Calls[T][0] }[keyof Calls];
export type Answer<T extends keyof Calls = keyof Calls> = Calls[T][1];

export type Message =
  | (Request & { readonly call: string })
  | { readonly type: "answer"; readonly call: string; readonly answer: Answer }
  | { readonly type: "report"; readonly report: AgentReport };

export function peerUrlOf({ agent, number }: Task): string {
  return `http://${agent}:${peerPortOf(number)}`;
}

export function peerPortOf(number: number): number {
  return FIRST_TASK_PORT + 2 * (number % TASK_PORTS);
}

/** Returns the address at which a task's member serves an `EtcdClient`. */
export function clientAddressOf({ agent, number }: Task): Address {
  return { host: agent, port: peerPortOf(number) + 1 };
}

type Fields = { readonly [name: string]: unknown } | null | undefined;

function isTask(value: unknown): boolean {
  const task = value as Fields;
  const counts = [task?.["number"], task?.["session"], task?.["generation"]];
  return typeof task?.["agent"] === "string" && counts.every((each) => Number.isSafeInteger(each) && Number(each) > 0);
}

function isStart(start: Fields): boolean {
  if (start?.["kind"] === "join") return Array.isArray(start["peers"]) && start["peers"].every(isTask);
  return start?.["kind"] === "found" || (start?.["kind"] === "reseed" && isTask(start["from"]));
}

function isWellFormed(message: Message): boolean {
  switch (message.type) {
    case "report":
      return isTask({ ...message.report, number: 1, generation: 1 }) && Array.isArray(message.report.ended);
    case "answer":
    case "survey":
    case "locate":
      return true;
    case "launch":
      return isTask(message.task) && isStart(message.start);
    case "add":
      return isTask(message.task) && typeof message.peerUrl === "string";
    case "promote":
    case "remove":
      return isTask(message.task) && /^\d{1,5}$/.test(message.id);
    default:
      return ["stop", "destroy", "status", "members"].includes(message.type) && isTask(message.task);
  }
}

export function supervisorCodec(): Codec<Message> {
  const json = jsonCodec<Message & { readonly format: number }>();
  return {
    typeOf: ({ type }) => type,
    sizeOf: (message) => json.sizeOf!({ ...message, format: FORMAT }), // jsonCodec always defines sizeOf.
    encode: (message) => json.encode({ ...message, format: FORMAT }),
    decode: (bytes) => {
      const { format, ...message } = json.decode(bytes);
      if (format !== FORMAT || !isWellFormed(message)) throw new DecodeError(0, "the message is malformed.");
      return message;
    },
  };
}

/** Sends a request once. Resolves to the reply, or to null if none arrives in time. */
export type Call = <R extends Request>(to: Address, request: R) => Promise<Answer<R["type"]> | null>;

export function openCaller(host: Host, timeoutUs: number): Call {
  const waiting = new Map<string, (answer: Answer) => void>();
  let count = 0;
  const socket = host.net.open({
    port: 0,
    codec: supervisorCodec(),
    onMessage: (message) => {
      if (message.type === "answer") waiting.get(message.call)?.(message.answer);
    },
  });
  return (to, request) =>
    new Promise((resolve) => {
      // Include the boot number in the call's id, so that a reply to an earlier boot cannot match this call.
      const call = `${host.boot.incarnation}.${++count}`;
      const settle = (answer: Answer): void => {
        timer.cancel();
        waiting.delete(call);
        resolve(answer as never);
      };
      const timer = host.timers.after(timeoutUs, () => settle(null));
      waiting.set(call, settle);
      socket.send(to, { ...request, call });
    });
}
