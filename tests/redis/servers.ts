/** Debian's redis-server and the emulator as real processes, and a client that keeps the types of replies. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import * as net from "node:net";
import { encode } from "../../servers/redis/emulator/reply.ts";
import { repository } from "../docs/pages.ts";
import { stablePort } from "../ports.ts";

/** A reply with the mark of its type in front: "$text", ":1", ["*", …items]. */
export type Answer = string | Answer[];
export type Server = { readonly port: number; kill(): Promise<unknown> };

const PROGRAMS = {
  // At the default of 10 Hz each timeout of a blocking command would take 100 ms.
  redis: ["redis-server", "--bind", "127.0.0.1", "--save", "", "--hz", "500"],
  emulator: [process.execPath, "runtime/boot.mjs", "servers/redis/emulator/server.ts"],
};

export async function startServer(kind: "redis" | "emulator", ...flags: string[]): Promise<Server> {
  const port = await stablePort();
  const [program, ...args] = [...PROGRAMS[kind], "--port", String(port), ...flags];
  const child = spawn(program!, args, { cwd: repository, stdio: ["ignore", "pipe", "inherit"] });
  const closed = once(child, "close");
  await new Promise((resolve, reject) => {
    let output = "";
    child.stdout.on("data", (chunk) => /Ready to accept|listens on/.test((output += chunk)) && resolve(null));
    closed.then(() => reject(new Error(`${kind} ended: ${output}`)), reject);
  });
  return { port, kill: async () => child.kill("SIGKILL") && closed };
}

export class Connection {
  readonly #socket: net.Socket;
  #text = "";

  constructor({ port, host = "127.0.0.1" }: { readonly port: number; readonly host?: string }) {
    this.#socket = net.connect({ port, host, noDelay: true }).setEncoding("latin1");
    this.#socket.on("data", (chunk) => (this.#text += chunk));
  }

  send(words: readonly string[]): void {
    this.#socket.write(encode(words, 2), "latin1");
  }

  async ask(...words: readonly string[]): Promise<Answer> {
    this.send(words);
    return this.#answer();
  }

  /** Ends the connection; resolves to all that it has received and not returned yet. */
  async quit(): Promise<string> {
    this.send(["quit"]);
    await once(this.#socket, "close");
    return this.#text;
  }

  /** Resolves to all that it has not returned yet, once the server has closed or reset the connection. */
  closed(): Promise<string> {
    return new Promise((resolve) => this.#socket.on("error", () => {}).on("close", () => resolve(this.#text)));
  }

  async #answer(): Promise<Answer> {
    const head = await this.#line(0);
    const [mark, size] = [head[0]!, Number(head.slice(1))];
    if (size < 0 || !"$=*~>%".includes(mark)) return size < 0 && mark !== ":" && mark !== "," ? `nil${mark}` : head;
    if ("$=".includes(mark)) return mark + (await this.#line(size));
    const items: Answer[] = [mark];
    for (let i = 0; i < (mark === "%" ? 2 * size : size); i++) items.push(await this.#answer());
    return items;
  }

  async #line(lengthMin: number): Promise<string> {
    while (!this.#text.includes("\r\n", lengthMin)) await once(this.#socket, "data");
    const line = this.#text.slice(0, this.#text.indexOf("\r\n", lengthMin));
    this.#text = this.#text.slice(line.length + 2);
    return line;
  }
}
