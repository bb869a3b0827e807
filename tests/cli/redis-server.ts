/** Real Redis servers on loopback, and other processes that end with the test file. Needs Debian's redis-server. */
import { type ChildProcess, spawn } from "node:child_process";
import * as net from "node:net";
import { setTimeout as delay } from "node:timers/promises";
import { afterAll } from "vitest";

const running: Set<ChildProcess> = new Set();
afterAll(() => {
  for (const child of running) child.kill("SIGKILL");
});

export function start(command: string, words: readonly string[], cwd: string): ChildProcess {
  const child = spawn(command, words, { cwd, stdio: ["ignore", "ignore", "pipe"] });
  running.add(child.setMaxListeners(0));
  child.on("close", () => running.delete(child));
  return child;
}

/** Keeps its data in a log that is synced once a second, unless `flags` say otherwise. */
export async function redisAt(port: number, data: string, flags: readonly string[] = []): Promise<ChildProcess> {
  const defaults = ["--bind", "127.0.0.1", "--appendonly", "yes", "--save", "", "--loglevel", "warning"];
  const child = start("redis-server", ["--port", `${port}`, ...defaults, ...flags], data);
  for (let i = 0; i < 100; i++) {
    const socket = net.connect(port, "127.0.0.1");
    const isUp = await new Promise((resolve) =>
      socket.once("connect", () => resolve(true)).once("error", () => resolve(false)),
    );
    socket.destroy();
    if (isUp === true) return child;
    await delay(100);
  }
  throw new Error("redis-server does not answer: apt-get install redis-server");
}
