/**
 * Manages the temporary directory and the processes of one installed server that Seedbed starts for itself. A
 * supervising shell starts the processes. Its standard input closes however this process dies, and it then stops the
 * server and removes the directory.
 */
import { spawn, spawnSync } from "node:child_process";
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { quote } from "shell-quote";
import { Channel, poll, ServerError } from "./channel.ts";

export type Owner = { readonly uid: number; readonly gid: number };

/**
 * The script of the supervising shell. It sends SIGCONT because a stopped process handles no other signal until it
 * continues. It repeats the kill signal because a starting server may ignore the first.
 */
const SCRIPT = `
server= stopped=
resume() { [ -z "$stopped" ] || kill -CONT $stopped; stopped=; }
clean() {
  trap '' HUP INT TERM PIPE
  [ -z "$server" ] || while kill -"$2" $server; do resume; sleep 0.02; done
  cd / && rm -rf "$1"
}
trap 'clean "$1" "$2"' EXIT
trap exit HUP INT TERM PIPE
while read -r verb rest; do
  case $verb in
    run) eval "$rest" </dev/null >>log 2>&1; echo $? ;;
    start) eval "exec $rest" </dev/null >>log 2>&1 & server=$!; echo $server ;;
    stopped) stopped="$stopped $rest" ;;
    stop) kill -"$rest" $server; resume; wait $server; server=; echo 0 ;;
  esac
done`;
/**
 * Maximum length of the parent directory's path. It leaves room for a Unix socket inside, whose path is limited to 103
 * bytes on macOS.
 */
const PARENT_BYTES_MAX = 60;
const LOG_TAIL = 600;
const EXIT_MS_MAX = 2_000;

export class ProcessSupervisor {
  readonly directory: string;
  /** The user "nobody" if Seedbed runs as root, because servers refuse to run as root. Otherwise undefined. */
  readonly owner: Owner | undefined = process.getuid?.() === 0 ? nobody() : undefined;
  readonly #commands: Channel;
  readonly #replies: Channel;
  readonly #log: number;
  readonly #frozen: Set<number> = new Set();
  #logRead = 0;

  /** `signal` must be a signal that terminates the server and its child processes immediately. */
  constructor(name: string, signal: "QUIT" | "KILL") {
    this.directory = fs.mkdtempSync(path.join(this.#parent(), `seedbed-${name}-`));
    this.write("log", "");
    this.#log = fs.openSync(path.join(this.directory, "log"), "r+");
    this.chown(this.directory);
    const shell = spawn("/bin/sh", ["-c", SCRIPT, "seedbed-keeper", this.directory, signal], {
      ...this.owner,
      cwd: this.directory,
      env: { PATH: "/usr/bin:/bin", LC_ALL: "C", TZ: "UTC" },
      stdio: ["pipe", "pipe", "ignore"],
      // Use a separate process group, so that Ctrl-C does not reach the server before it reaches this process.
      detached: true,
    });
    shell.on("error", () => {}).unref();
    if (shell.pid === undefined) {
      fs.rmSync(this.directory, { recursive: true });
      throw new ServerError("/bin/sh could not be started", "A real server needs a POSIX shell.");
    }
    [this.#commands, this.#replies] = [shell.stdin, shell.stdout].map((stream) => {
      const socket = stream as unknown as { unref(): void; _handle: { fd: number; close(): void } };
      socket.unref();
      return new Channel(socket._handle);
    }) as [Channel, Channel];
    process.once("exit", () => {
      this.#commands.close();
      poll((elapsedMs) => (elapsedMs > EXIT_MS_MAX || !fs.existsSync(this.directory) ? true : undefined));
    });
  }

  /** Runs a program in the temporary directory, and waits for it to exit. Returns true if it succeeded. */
  run(argv: readonly string[]): boolean {
    return this.#ask(`run ${quote(argv)}`) === 0;
  }

  /** Truncates the log, starts the server, and returns its process id. */
  start(argv: readonly string[]): number {
    fs.ftruncateSync(this.#log);
    this.#logRead = 0;
    return this.#ask(`start ${quote(argv)}`);
  }

  /** Sends `signal` to the server, and waits until it has exited. */
  stop(signal: "QUIT" | "INT" | "TERM" | "KILL"): void {
    this.#frozen.clear();
    this.#ask(`stop ${signal}`);
  }

  /** Suspends one of the server's processes with SIGSTOP, until `thaw` is called. */
  freeze(pid: number): void {
    this.#commands.write(Buffer.from(`stopped ${pid}\n`));
    process.kill(pid, "SIGSTOP");
    this.#frozen.add(pid);
  }

  /**
   * Resumes a process that `freeze` suspended. Any other process is skipped: it may exit at any moment, and the signal
   * would then fail.
   */
  thaw(pid: number): void {
    if (this.#frozen.delete(pid)) process.kill(pid, "SIGCONT");
  }

  /** Returns the complete lines that the server has logged since the last call. */
  newLines(): string[] {
    const bytes = Buffer.alloc(fs.fstatSync(this.#log).size - this.#logRead);
    if (bytes.length === 0) return [];
    fs.readSync(this.#log, bytes, 0, bytes.length, this.#logRead);
    const end = bytes.lastIndexOf("\n") + 1;
    this.#logRead += end;
    return bytes.toString("utf8", 0, end).split("\n").slice(0, -1);
  }

  /** The end of the server's log as one line, with the temporary directory's path elided. */
  get logTail(): string {
    const text = fs.readFileSync(path.join(this.directory, "log"), "utf8").replaceAll(this.directory, "…");
    return text.replace(/\s+/g, " ").trim().slice(-LOG_TAIL);
  }

  /** Writes a file, owned by the server's user, into the temporary directory. Returns its path. */
  write(name: string, text: string): string {
    const file = path.join(this.directory, name);
    fs.writeFileSync(file, text);
    this.chown(file);
    return file;
  }

  /** Changes a file's owner to the user that runs the server. */
  chown(file: string): void {
    if (this.owner !== undefined) fs.lchownSync(file, this.owner.uid, this.owner.gid);
  }

  #ask(command: string): number {
    this.#commands.write(Buffer.from(`${command}\n`));
    return poll(() => {
      const reply = this.#replies.read();
      if (this.#replies.isEnded)
        throw new ServerError("the process that keeps the server was killed", "Run the command again.");
      return reply === null ? undefined : Number(reply.toString());
    });
  }

  #parent(): string {
    const folder = os.tmpdir();
    const isOpen = (each: string): boolean =>
      (fs.statSync(each).mode & 1) === 1 && (each === path.dirname(each) || isOpen(path.dirname(each)));
    // If the server runs as "nobody", the folder must be writable and reachable by all users, so that the supervising
    // shell can remove its directory.
    const isShared = (): boolean => (fs.statSync(folder).mode & 2) === 2 && isOpen(fs.realpathSync(folder));
    const fits = Buffer.byteLength(folder) <= PARENT_BYTES_MAX && /^\/[\w./-]*$/.test(folder);
    return fits && (this.owner === undefined || isShared()) ? folder : "/tmp";
  }
}

function nobody(): Owner {
  const [uid, gid] = ["-u", "-g"].map((flag) => Number(spawnSync("id", [flag, "nobody"], { encoding: "utf8" }).stdout));
  if (!uid || !gid)
    throw new ServerError(
      'this machine has no user "nobody" to run the server as',
      "Run Seedbed as another user than root.",
    );
  return { uid, gid };
}
