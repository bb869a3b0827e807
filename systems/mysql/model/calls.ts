/**
 * Remote calls over datagrams, with the guarantees of a connection: a call that changes state takes effect at most
 * once, never after a later call, and only if the server has not restarted since the caller last heard from it.
 */
import type { Host } from "../../../sim/host.ts";
import { jsonCodec } from "../../kit/json-codec.ts";
import { ServerError } from "../driver.ts";

export const CALL_PORT = 3306;
export const CALL_US = 150_000;
const SERIALS_PER_BOOT = 4_294_967_296;

type Failure = { readonly code: ServerError["code"]; readonly detail: string };
/**
 * A call or reply. `boot` is the server's incarnation: the expected one in a call (null if read-only), the actual one
 * in a reply.
 */
type Message = {
  readonly type: string;
  readonly serial: number;
  readonly boot: number | null;
  readonly body: unknown;
  readonly failure?: Failure;
};

// biome-ignore lint/suspicious/noExplicitAny: a table of functions with any arguments
type Handlers = { readonly [type: string]: (...args: any[]) => unknown };
type Call<H extends Handlers> = <Type extends keyof H & string>(
  server: string,
  type: Type,
  ...args: Parameters<H[Type]>
) => Promise<Awaited<ReturnType<H[Type]>>>;

export function serveCalls(host: Host, handlers: Handlers): void {
  const boot = host.boot.incarnation;
  const serials = new Map<string, number>();
  const socket = host.net.open<Message>({
    port: CALL_PORT,
    codec: jsonCodec(),
    onMessage: async (call, from) => {
      const answer = { type: "answer", serial: call.serial, boot, body: null };
      if (call.boot !== null) {
        const caller = `${from.host}:${from.port}`;
        if (call.serial <= (serials.get(caller) ?? 0)) return;
        serials.set(caller, call.serial);
      }
      try {
        if ((call.boot ?? boot) !== boot) throw new ServerError("unreachable", host.name, "the connection was reset.");
        socket.send(from, { ...answer, body: (await handlers[call.type]?.(...(call.body as unknown[]))) ?? null });
      } catch (error) {
        if (!(error instanceof ServerError)) throw error;
        const detail = error.message.slice(`${host.name}: `.length);
        socket.send(from, { ...answer, failure: { code: error.code, detail } });
      }
    },
  });
}

/**
 * Opens a client socket. Use `query` for read-only calls, and `command` for calls that change state. Both throw ServerError.
 */
export function openCalls<H extends Handlers>(host: Host): { readonly query: Call<H>; readonly command: Call<H> } {
  let last = host.boot.incarnation * SERIALS_PER_BOOT;
  const boots = new Map<string, number>();
  const waiting = new Map<number, (answer: Message | null) => void>();
  const socket = host.net.open<Message>({
    port: 0,
    codec: jsonCodec(),
    onMessage: (answer) => waiting.get(answer.serial)?.(answer),
  });
  const send = async (server: string, type: string, body: unknown, boot: number | null): Promise<never> => {
    const serial = ++last;
    socket.send({ host: server, port: CALL_PORT }, { type, serial, boot, body });
    const timer = host.timers.after(CALL_US, () => waiting.get(serial)?.(null));
    const answer = await new Promise<Message | null>((resolve) => waiting.set(serial, resolve));
    waiting.delete(serial);
    timer.cancel();
    if (answer === null) throw new ServerError("unreachable", server, "no answer.");
    boots.set(server, answer.boot!);
    if (answer.failure !== undefined) throw new ServerError(answer.failure.code, server, answer.failure.detail);
    return answer.body as never;
  };
  return {
    query: (server, type, ...args) => send(server, type, args, null),
    command: async (server, type, ...args): Promise<never> => {
      if (!boots.has(server)) await send(server, "hello", [], null);
      return send(server, type, args, boots.get(server)!);
    },
  };
}
