/** The standard streams and the IPC channel of a child process: what its parent connects them to, and its own side. */
import { Readable } from "node:stream";
import type { PipeHandle } from "../bindings/pipe.ts";
import type { Boot, WriteCallback } from "../boot.ts";
import { refusedCall } from "../errors.ts";
import { defineLazily } from "../globals.ts";
import type { Internal } from "../internals.ts";
import { LocalEnd, localStream } from "../machines/local-stream.ts";
import type { MachineProcess } from "../machines/process.ts";
import type { Realm } from "./types.ts";

/**
 * What a file descriptor refers to: one end of a pipe, a file, a fixed text to read, or "log", which is the output of
 * the simulated host. Writes to a fixed text are discarded, which implements the `stdio` value "ignore".
 */
type Target = LocalEnd | { readonly path: string } | { readonly text: string } | "log";

/** The descriptors of a process, by number. */
export type Stdio = readonly Target[];

/** One element of the option `stdio`, as Node's library has normalized it. */
export type StdioRequest = {
  readonly type: string;
  readonly handle?: Internal;
  readonly fd?: number;
  readonly ipc?: boolean;
};

const NOTHING = { text: "" };

/** Returns the descriptors that the guest's process was started with. */
export function stdioOf({ options }: Boot): Stdio {
  return options.child?.stdio ?? [{ text: options.stdin ?? "" }, "log", "log"];
}

/**
 * Checks the descriptors that a parent asks for, and throws a GuestError for one that cannot be simulated. The returned
 * function connects them, once the child exists.
 */
export function connectStdio(
  { boot, self, binding }: Realm,
  requests: readonly StdioRequest[],
): (child: MachineProcess) => Stdio {
  const targets = requests.map(({ type, handle, fd, ipc }, number): Target | PipeHandle => {
    if (type === "ignore") return NOTHING;
    if (number > 2 && !ipc)
      throw refusedCall(`Descriptor ${number} of a child`, 'use its standard streams, "ipc" or a Unix socket.');
    if (type === "pipe" || type === "overlapped") return handle as PipeHandle;
    if (fd !== undefined) return (fd <= 2 && stdioOf(boot)[fd]) || { path: binding("fs")["pathOfDescriptor"](fd) };
    if (handle?.["localEnd"]) return handle["localEnd"];
    throw refusedCall("A TCP socket as a child's standard stream", "pipe the socket to the child's stream instead.");
  });
  return (child) =>
    targets.map((target) => {
      if (target instanceof LocalEnd) target.shareWith(child);
      if (typeof target === "string" || !("adopt" in target)) return target;
      const [own, other] = localStream(self, child);
      target.adopt(own);
      return other;
    });
}

/**
 * Sets up a child's standard streams. Returns the options for the child's boot, and `prepare`, which must be called
 * once Node's library has loaded in the child.
 */
export function openStdio(stdio: Stdio): { readonly options: Boot["options"]; prepare(realm: Realm): void } {
  let realm: Realm;
  const output = (name: "stdout" | "stderr", target: Target) => (chunk: string | Uint8Array, done?: WriteCallback) => {
    if (target instanceof LocalEnd) return writeToPipe(realm.boot, target, Buffer.from(chunk), done);
    if (target === "log") realm.boot.log(name, chunk);
    else if ("path" in target) realm.load("fs")["appendFileSync"](target.path, chunk);
    return false;
  };
  const [input = NOTHING, stdout = NOTHING, stderr = NOTHING] = stdio;
  const text = typeof input === "object" && "text" in input ? input.text : undefined;
  const pipes = {
    stdin: Readable.from(text ? [Buffer.from(text)] : [], { objectMode: false }),
    stdout: output("stdout", stdout),
    stderr: output("stderr", stderr),
    onExit: () => {},
  };
  return {
    options: { pipes, ...(text !== undefined && { stdin: text }) },
    prepare(given) {
      realm = given;
      for (const [name, target] of Object.entries({ stdout, stderr }))
        if (target instanceof LocalEnd) realm.process[name].on("finish", () => target.end());
      let stdin: Internal | undefined;
      const open = (): Internal =>
        input instanceof LocalEnd
          ? socketOf(realm)
          : realm.load("fs")["createReadStream"](Reflect.get(Object(input), "path"));
      if (text === undefined && input !== "log")
        defineLazily(realm.process, "stdin", () => (stdin ??= Object.assign(open(), { isTTY: false })));
    },
  };
}

/**
 * Writes a child's output to a pipe, and returns true if it will call `done`. As in Node, a write that waits for the
 * reader keeps the process running, and a write to a closed pipe fails with EPIPE.
 */
function writeToPipe({ waiting, systemError }: Boot, end: LocalEnd, bytes: Uint8Array, done?: WriteCallback): boolean {
  const broken = (): Error => Object.assign(systemError("EPIPE", "write"), { message: "write EPIPE" });
  if (done === undefined) {
    if (end.isBroken) throw systemError("EPIPE", "write");
    end.writeBlocking(bytes);
    return false;
  }
  if (end.isBroken) {
    done(broken());
    return true;
  }
  const write = { hasRef: () => true };
  const finish = (isSent: boolean): void => {
    waiting.delete(write);
    done(isSent ? undefined : broken());
  };
  if (end.offer(bytes, finish)) return false;
  waiting.add(write);
  return true;
}

/** Returns `process.stdin` for a pipe. As in Node, it keeps the process running only while the program reads from it. */
function socketOf({ binding, load, process }: Realm): Internal {
  const handle = new (binding("pipe_wrap")["Pipe"])();
  handle.open(0);
  const socket = new (load("net")["Socket"])({ handle, readable: true, writable: false, manualStart: true });
  const stopReading = (): void => {
    if (!handle.reading || socket.readableFlowing) return;
    socket._readableState.reading = handle.reading = false;
    handle.readStop();
  };
  return Object.assign(socket, { fd: 0 }).on("pause", () => process["nextTick"](stopReading));
}
