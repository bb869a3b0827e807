/** The standard streams and the IPC channel of a child process: what its parent connects them to, and its own side. */
import { Readable } from "node:stream";
import type { PipeHandle } from "../bindings/pipe.ts";
import type { Boot } from "../boot.ts";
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
  // As on Linux, a write to a standard stream is synchronous. A pipe's buffer has no limit here, so it never blocks.
  const output = (name: "stdout" | "stderr", target: Target) => (chunk: string | Uint8Array) => {
    if (target instanceof LocalEnd) target.write(Buffer.from(chunk));
    else if (target === "log") realm.boot.log(name, chunk);
    else if ("path" in target) realm.load("fs")["appendFileSync"](target.path, chunk);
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
