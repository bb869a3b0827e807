/**
 * The first process of a sandbox. It starts and kills the programs, and passes sockets of the sandbox's network to
 * Seedbed. No other file of Seedbed is available there, so this file imports only from Node, and avoids object spread,
 * which the build would compile.
 */
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import * as fs from "node:fs";
import * as net from "node:net";
import * as path from "node:path";
import { setTimeout as sleep } from "node:timers/promises";

export type AgentCommands = {
  start(name: string, argv: readonly string[], cwd: string, env: NodeJS.ProcessEnv): void;
  signal(name: string, signal: NodeJS.Signals): void;
  /**
   * Kills all processes of a program, and resolves once they are gone. Returns false if one outlasts `KILL_MS_MAX`, as
   * in disk I/O.
   */
  kill(name: string): Promise<boolean>;
  /** Listens on a loopback port or a Unix socket path, and reports each connection under `label`. Returns the port. */
  listen(label: string, at: number | string): Promise<number>;
  connect(port: number): Promise<net.Socket>;
  /** Returns the TCP ports on which the named program listens. */
  ports(name: string): number[];
  /** Returns the program's listening ports to which the program itself has a connection. */
  selfCalls(name: string): number[];
  /** True if any thread of a program is running, or waiting for a processor or the disk. */
  isBusy(): boolean;
  /** Returns how many of the sandbox's processes wait for a file lock. Always zero without isolation. */
  fileLockWaits(): number;
};

export type AgentEvent =
  | { readonly type: "output"; readonly name: string; readonly text: string }
  | { readonly type: "exit"; readonly name: string; readonly end: number | string }
  /** A program has connected to a listening socket. `name` is that program, if it is known. */
  | { readonly type: "connection"; readonly label: string; readonly name: string | undefined };

export type AgentMessage =
  | AgentEvent
  | { readonly type: "reply"; readonly id: number; readonly value?: unknown; readonly error?: string };

type Program = { readonly child: ChildProcess; readonly log: number; read: number };

const OUTPUT = { everyMs: 50, bytesMax: 16_384, fileBytesMax: 1 << 22 };
const SHUTDOWN_MS_MAX = 2_000;
const KILL_MS_MAX = 60_000;
const [mode, logFolder, owner] = process.argv.slice(2) as [string, string, string?];
const programs = new Map<string, Program>();

const commands: AgentCommands = {
  start: (name, [command, ...args], cwd, env) => {
    // Send output to a file rather than a pipe, since a program cannot open /dev/stdout if that is a socket.
    const file = path.join(logFolder, `output-${process.pid}`);
    const log = fs.openSync(file, "a+");
    fs.unlinkSync(file);
    const uid = owner === undefined ? undefined : Number(owner);
    const child = spawn(command!, args, { cwd, env, uid, gid: uid, stdio: ["ignore", log, log], detached: true });
    programs.set(name, { child, log, read: 0 });
    const onEnd = (end: number | string): void =>
      void commands.kill(name).then(() => sendToParent({ type: "exit", name, end }));
    child.on("exit", (code, signal) => onEnd(code ?? signal!)).on("error", ({ message }) => onEnd(message));
  },
  signal: (name, signal) => void programs.get(name)?.child.kill(signal),
  kill: async (name) => {
    const program = programs.get(name);
    if (program === undefined) return true;
    const { child } = program;
    const isRunning = (): boolean => child.pid !== undefined && child.exitCode === null && child.signalCode === null;
    child.removeAllListeners("exit");
    // In a PID namespace, a daemon that belongs to no other program is assumed to belong to the one being killed.
    const own = (): number[] => [...owners()].flatMap(([pid, of = name]) => (of === name ? [pid] : []));
    const endMs = performance.now() + KILL_MS_MAX;
    let pids = own();
    do {
      if (performance.now() > endMs) return false;
      for (const pid of [-child.pid!, ...pids]) attempt(() => process.kill(pid, "SIGKILL"));
      await sleep(2);
      pids = own();
    } while (pids.length > 0 || isRunning());
    for (let i = 0; i < 2; i++) sendOutput();
    if (programs.get(name) === program && programs.delete(name)) fs.closeSync(program.log);
    return true;
  },
  listen: async (label, at) => {
    const listening = async (where: net.ListenOptions): Promise<number> => {
      const server = net.createServer({ pauseOnConnect: true, noDelay: true }, (socket) =>
        sendToParent({ type: "connection", label, name: programs.size > 1 ? peerOf(socket) : undefined }, socket),
      );
      await once(server.listen(where), "listening");
      return (server.address() as net.AddressInfo).port;
    };
    if (typeof at === "string") {
      fs.mkdirSync(path.dirname(at), { recursive: true });
      fs.rmSync(at, { force: true });
      return listening({ path: at });
    }
    const port = await listening({ host: "127.0.0.1", port: at });
    return listening({ host: "::1", port }).catch(() => port); // fall back to IPv4 only, since the kernel may have no IPv6
  },
  connect: (port) => {
    const connected = async (host: string): Promise<net.Socket> => {
      const socket = net.connect({ host, port, noDelay: true });
      await once(socket, "connect");
      return socket;
    };
    return connected("127.0.0.1").catch((error) => connected("::1").catch(() => Promise.reject(error)));
  },
  ports: (name) => {
    const inodes = socketsOf(name);
    return sockets().flatMap(({ port, isListening, inode }) => (isListening && inodes.has(inode) ? [port] : []));
  },
  selfCalls: (name) => {
    const inodes = socketsOf(name);
    const all = sockets();
    return commands.ports(name).filter((port) => all.some(({ peer, inode }) => peer === port && inodes.has(inode)));
  },
  fileLockWaits: () => (mode === "isolated" ? fs.readFileSync("/proc/locks", "utf8").split("->").length - 1 : 0),
  isBusy: () =>
    (mode === "isolated" ? pids() : [...owners().keys()]).some((pid) =>
      entriesOf(`/proc/${pid}/task`).some((thread) => /^[RD]$/.test(statusOf(`${pid}/task/${thread}`)[0]!)),
    ),
};

function sendToParent(message: AgentMessage, socket?: net.Socket): void {
  process.send!(message, socket, {}, () => {});
}

/**
 * Returns the result of `act`, or undefined if it throws. A process can end at any moment, and only Linux has /proc.
 */
function attempt<T>(act: () => T): T | undefined {
  try {
    return act();
  } catch {
    return undefined;
  }
}

function entriesOf(folder: string): string[] {
  return attempt(() => fs.readdirSync(folder)) ?? [];
}

/**
 * Returns the state, parent id, process group and session of a process or thread, from /proc. The state is "Z" if it is
 * gone.
 */
function statusOf(place: number | string): string[] {
  const text = attempt(() => fs.readFileSync(`/proc/${place}/stat`, "utf8")) ?? ") Z";
  return text.slice(text.lastIndexOf(")") + 2).split(" ", 4);
}

function pids(): number[] {
  return entriesOf("/proc")
    .map(Number)
    .filter((pid) => pid > 1 && pid !== process.pid);
}

/**
 * Maps each live process id to the name of its program. Processes that belong to no program are included only in a PID
 * namespace.
 */
function owners(): Map<number, string | undefined> {
  const all = new Map(pids().map((pid) => [pid, statusOf(pid)]));
  const sessions = new Map([...programs].map(([name, { child }]) => [String(child.pid), name]));
  const ownerOf = (status?: string[]): string | undefined =>
    status && (sessions.get(status[3]!) ?? ownerOf(all.get(Number(status[1]))));
  const living = [...all].flatMap(([pid, status]) => (status[0] === "Z" ? [] : [[pid, ownerOf(status)] as const]));
  return new Map(living.filter(([, name]) => name !== undefined || mode === "isolated"));
}

function socketsOf(name: string): Set<string | undefined> {
  const folders = [...owners()].flatMap(([pid, of]) => (of === name ? [`/proc/${pid}/fd`] : []));
  return new Set(
    folders.flatMap((each) => entriesOf(each).map((fd) => attempt(() => fs.readlinkSync(`${each}/${fd}`)))),
  );
}

function sockets(): { port: number; peer: number; isListening: boolean; inode: string }[] {
  const lines = ["tcp", "tcp6"].flatMap(
    (name) => attempt(() => fs.readFileSync(`/proc/net/${name}`, "utf8").trim().split("\n").slice(1)) ?? [],
  );
  return lines.map((line) => {
    const fields = line.trim().split(/\s+/);
    const portAt = (i: number): number => Number.parseInt(fields[i]!.slice(-4), 16);
    return { port: portAt(1), peer: portAt(2), isListening: fields[3] === "0A", inode: `socket:[${fields[9]}]` };
  });
}

function peerOf({ remotePort, localPort }: net.Socket): string | undefined {
  const inode = sockets().find(({ port, peer }) => port === remotePort && peer === localPort)?.inode;
  return inode && [...programs.keys()].find((name) => socketsOf(name).has(inode));
}

function sendOutput(): void {
  for (const [name, program] of programs) {
    const { size } = fs.fstatSync(program.log);
    // The program may have truncated its output file, in which case all of it is new.
    const bytes = Buffer.alloc(Math.min(size - (size < program.read ? 0 : program.read), OUTPUT.bytesMax));
    if (bytes.length === 0) continue;
    // Send the start of the output, which has the first error. Of any later burst, send only the end.
    const from = program.read === 0 ? 0 : size - bytes.length;
    fs.readSync(program.log, bytes, 0, bytes.length, from);
    sendToParent({ type: "output", name, text: bytes.toString() });
    program.read = from + bytes.length;
    if (program.read <= OUTPUT.fileBytesMax) continue;
    fs.ftruncateSync(program.log);
    program.read = 0;
  }
}

// Change the process name, since a project's script may kill all processes named "node".
process.title = "seedbed-agent";
setInterval(sendOutput, OUTPUT.everyMs);
process.on("message", async ({ id, verb, args }: { id: number; verb: keyof AgentCommands; args: unknown[] }) => {
  try {
    const value = await (commands[verb] as (...given: unknown[]) => unknown)(...args);
    if (value instanceof net.Socket) sendToParent({ type: "reply", id }, value);
    else sendToParent({ type: "reply", id, value });
  } catch (error) {
    sendToParent({ type: "reply", id, error: (error as NodeJS.ErrnoException).code ?? String(error) });
  }
});
const leave = async (): Promise<void> => {
  // Without an IPC namespace, shut the server down cleanly first, or the shared memory of a killed Postgres would
  // remain.
  const server = mode === "isolated" ? undefined : programs.get("serve")?.child;
  if (server?.kill("SIGINT")) await Promise.race([once(server, "exit"), sleep(SHUTDOWN_MS_MAX)]);
  await Promise.all([...programs.keys()].map(commands.kill));
  process.exit();
};
process.on("disconnect", leave).on("SIGTERM", leave);
if (!process.connected) void leave();
