/** The real RabbitMQ of SEEDBED_TEST_RABBITMQ, with a private folder and epmd. All its ports are on the loopback. */
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import * as fs from "node:fs";
import * as net from "node:net";
import * as os from "node:os";
import * as path from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import type { Wire } from "./session.fixture.ts";
import { stablePort } from "../ports.ts";

const WAIT_MS_MAX = 10_000;

export async function realBroker() {
  const prefix = process.env["SEEDBED_TEST_RABBITMQ"];
  const folder = fs.mkdtempSync(path.join(os.tmpdir(), "seedbed-rabbitmq-"));
  const port = await stablePort(3);
  const settings = [`listeners.tcp.1 = 127.0.0.1:${port}`, "distribution.listener.interface = 127.0.0.1"];
  fs.writeFileSync(path.join(folder, "rabbitmq.conf"), `${settings.join("\n")}\n`);
  const env = {
    PATH: `${prefix}/bin:/usr/bin:/bin`,
    HOME: folder,
    LANG: "C.UTF-8",
    ERL_EPMD_ADDRESS: "127.0.0.1",
    ERL_EPMD_PORT: String(port + 1),
    RABBITMQ_DIST_PORT: String(port + 2),
    RABBITMQ_NODENAME: "seedbed@localhost",
    RABBITMQ_CONFIG_FILE: path.join(folder, "rabbitmq.conf"),
    RABBITMQ_ENABLED_PLUGINS_FILE: path.join(folder, "plugins"),
    RABBITMQ_MNESIA_BASE: path.join(folder, "data"),
    RABBITMQ_LOG_BASE: path.join(folder, "log"),
    // Its script then becomes the Erlang process, which gets the signals.
    RUNNING_UNDER_SYSTEMD: "true",
    // One scheduler, which sleeps when it is idle.
    ERL_FLAGS:
      "+sbwt none +sbwtdcpu none +sbwtdio none +S 1 -start_epmd false -kernel inet_dist_use_interface {127,0,0,1}",
  };
  const epmd = spawn(`${prefix}/bin/epmd`, [], { env, stdio: "ignore" });
  let server: ChildProcess;
  const start = async () => {
    server = spawn(`${prefix}/lib/rabbitmq/sbin/rabbitmq-server`, [], {
      env,
      cwd: folder,
      stdio: ["ignore", "pipe", "pipe"],
    });
    let output = "";
    for (const stream of [server.stdout, server.stderr]) stream.on("data", (chunk) => (output += chunk));
    while (!output.includes("completed with")) {
      if (server.exitCode !== null) throw new Error(`RabbitMQ has exited:\n${output}`);
      await sleep(100);
    }
    return /RabbitMQ (\d\S+)/.exec(output)[1];
  };
  const end = async (child: ChildProcess | undefined, signal: NodeJS.Signals) => {
    if (child?.kill(signal)) await once(child, "exit");
  };
  return {
    port,
    /** Resolves with its version. */
    start,
    restart: (how: "stop" | "kill") => end(server, how === "stop" ? "SIGTERM" : "SIGKILL").then(start),
    remove: async () => {
      await end(server, "SIGKILL");
      await end(epmd, "SIGKILL");
      fs.rmSync(folder, { recursive: true });
    },
  };
}

export function wireTo(port: number): Wire {
  let wake = () => {};
  return {
    connect: async (onData, onEnd) => {
      const socket = net.connect({ port, host: "127.0.0.1", noDelay: true }).on("error", () => {});
      socket.on("data", onData).on("close", onEnd);
      for (const event of ["data", "close"]) socket.on(event, () => wake());
      await once(socket, "connect");
      return socket;
    },
    sleep: async (ms) => void (ms > 0 && (await sleep(ms))),
    until: async (condition) => {
      let isLate = false;
      const timer = setTimeout(() => {
        isLate = true;
        wake();
      }, WAIT_MS_MAX);
      while (!condition() && !isLate) await new Promise<void>((resolve) => (wake = resolve));
      clearTimeout(timer);
    },
  };
}
