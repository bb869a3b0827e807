/** Request and reply over datagrams, for the lessons. A request is sent once, and gets one reply or times out. */
import type { Address, DatagramSocket, Host } from "../../sim/host.ts";
import { jsonCodec } from "../kit/json-codec.ts";

export type Message = {
  readonly type: string;
  /** The request's id, which `ask` assigns. The reply carries the same id, negated. */
  readonly id: number;
  readonly value?: string | null;
  readonly version?: number;
  readonly token?: number;
  readonly key?: string;
  readonly items?: readonly string[];
};

/** A message without its id, which the socket fills in. */
export type Question = Omit<Message, "id">;

export type Handler = (message: Message, from: Address, answer: (message: Question) => void) => void | Promise<void>;

export type Asker = {
  /** Sends a request, and resolves to the reply, or to null after the timeout. */
  ask(to: Address, question: Question, timeoutUs: number): Promise<Message | null>;
};

/** Opens a socket for sending requests. Incoming requests are passed to `handle`. */
export function openAsker(host: Host, port: number, handle: Handler = () => {}): Asker {
  const waiting = new Map<number, (answer: Message | null) => void>();
  let nextId = 1;
  const socket: DatagramSocket<Message> = host.net.open<Message>({
    port,
    codec: jsonCodec<Message>(),
    onMessage: (message, from) => {
      if (message.id < 0) {
        waiting.get(-message.id)?.(message);
        return;
      }
      return handle(message, from, (answer) => socket.send(from, { ...answer, id: -message.id }));
    },
  });
  return {
    ask: (to, question, timeoutUs) =>
      new Promise((resolve) => {
        const id = nextId++;
        const timer = host.timers.after(timeoutUs, () => settle(null));
        const settle = (answer: Message | null): void => {
          waiting.delete(id);
          timer.cancel();
          resolve(answer);
        };
        waiting.set(id, settle);
        socket.send(to, { ...question, id });
      }),
  };
}
