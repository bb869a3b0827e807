/**
 * Builds the arguments with which bubblewrap creates a sandbox: new namespaces, and a root that shows only a few of
 * this machine's folders.
 */
import { spawnSync } from "node:child_process";
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { UsageError } from "../../runtime/command/errors.ts";
import { scratchFolder } from "./scratch.ts";
import { WAIT_MS_MAX, WORK_MS_MAX } from "./time-limit.ts";
import { isWithin, outermost, SYSTEM, toolchainOf, writableStateFolders } from "./visible.ts";

export type Mount = { readonly at: string; readonly args: readonly string[] };

const NAMESPACES = ["user", "net", "pid", "ipc", "uts"].map((each) => `--unshare-${each}`);
const BASE = [...NAMESPACES, "--die-with-parent", "--new-session", "--hostname", "localhost", "--cap-drop", "ALL"];
/** The user inside the sandbox. Servers refuse to run as root, so root is mapped to an ordinary user. */
const USER = { name: "seedbed", uid: process.getuid?.() || 1000, gid: process.getgid?.() || 1000 };

/** Throws UsageError, with advice, if this machine cannot create a sandbox. */
export function requireIsolation(): void {
  const why = process.platform === "linux" ? failureOf([]) : "only Linux has namespaces";
  if (why === null) return;
  throw new UsageError(
    [
      `Seedbed cannot isolate the project's commands here, so it has run none: ${why}.`,
      "Without isolation, a migration could change your own databases and files.",
      "Install bubblewrap (apt install bubblewrap) and allow user namespaces, or use a Linux virtual machine.",
      "On Ubuntu 24.04, also in GitHub Actions, allow them with: sudo sysctl -w kernel.apparmor_restrict_unprivileged_userns=0",
      "In a disposable container, pass --no-isolation (docs/services/processes.md#isolation).",
    ].join("\n"),
  );
}

/**
 * True if a folder can be mounted as an overlay. That needs bubblewrap 0.11, Linux 5.11, suitable file systems, and no
 * other mounts inside the folder.
 */
export function canOverlay(folder: string): boolean {
  const layers = ["--overlay-src", folder, "--overlay", scratchFolder(), scratchFolder(), "/tmp"];
  return fs.statSync(folder).isDirectory() && failureOf(layers) === null;
}

/** Returns the paths to mount: `files`, plus the system folders and the Node installation that every sandbox needs. */
export function withSystem(files: readonly string[]): string[] {
  return outermost([...SYSTEM, toolchainOf(process.execPath), ...files]).filter((each) => !isSystemLink(each));
}

/**
 * Searches these folders for Unix sockets. The kernel's own list lacks the sockets of containers, and those that were
 * bound by a relative path or moved.
 */
export function socketsIn(files: readonly string[]): string[] {
  const folders = files.filter((each) => !SYSTEM.includes(each));
  if (folders.length === 0) return [];
  const { stdout, error } = spawnSync("find", ["-H", ...folders, "-type", "s", "-print0"], {
    encoding: "utf8",
    cwd: "/",
    timeout: WORK_MS_MAX,
  });
  if (error) throw new UsageError(`The sandbox's folders cannot be searched for sockets: ${error.message}.`);
  return stdout.split("\0");
}

/**
 * Returns the mounts that expose a path read-only. Unlike an overlay, such a mount does not block Unix sockets, so each
 * socket in it is covered with /dev/null.
 */
export function readOnly(file: string, knownSockets: readonly string[] = []): Mount[] {
  const real = fs.realpathSync(file);
  const listed = fs.readFileSync("/proc/net/unix", "utf8").match(/(?<= )\/.*/g) ?? [];
  const sockets = [...new Set([...listed, ...knownSockets])]
    .flatMap((each) => (fs.existsSync(each) ? [fs.realpathSync(each)] : []))
    .filter((each) => isWithin(each, real))
    .map((each) => path.join(file, path.relative(real, each)));
  return [bound("--ro-bind", real, file), ...sockets.map((each) => bound("--ro-bind", "/dev/null", each))];
}

export function bound(flag: "--bind" | "--ro-bind", from: string, at: string): Mount {
  return { at, args: [flag, from, at] };
}

/**
 * Returns the bubblewrap arguments for a sandbox with these mounts. `hosts` are extra names that resolve to loopback.
 */
export function bubblewrapArguments(mounts: readonly Mount[], hosts: readonly string[]): string[] {
  const { name, uid, gid } = USER;
  const folder = scratchFolder();
  const replaced = Object.entries({
    hosts: `127.0.0.1 ${[...new Set(["localhost", ...hosts])].join(" ")}\n`,
    passwd: `${name}:x:${uid}:${gid}::${os.homedir()}:/bin/sh\n${fs.readFileSync("/etc/passwd", "utf8")}`,
    group: `${name}:x:${gid}:\n${fs.readFileSync("/etc/group", "utf8")}`,
  }).flatMap(([file, text]) => {
    fs.writeFileSync(path.join(folder, file), text);
    return fs.existsSync(`/etc/${file}`) ? ["--ro-bind", path.join(folder, file), fs.realpathSync(`/etc/${file}`)] : [];
  });
  return [
    ...[...BASE, "--uid", `${uid}`, "--gid", `${gid}`, "--proc", "/proc", "--dev", "/dev", "--chdir", "/"],
    ...["--ro-bind-try", "/sys/devices/system/cpu", "/sys/devices/system/cpu"],
    ...["/run", "/tmp", "/var/tmp", "/var/log", "/run/lock", ...writableStateFolders()].flatMap((each) => [
      "--dir",
      each,
    ]),
    ...["--symlink", "/run", "/var/run"],
    ...SYSTEM.filter(isSystemLink).flatMap((each) => ["--symlink", fs.readlinkSync(each), each]),
    ...mounts.toSorted((x, y) => x.at.length - y.at.length).flatMap(({ args }) => args),
    ...replaced,
  ];
}

function isSystemLink(file: string): boolean {
  return SYSTEM.includes(file) && fs.lstatSync(file, { throwIfNoEntry: false })?.isSymbolicLink() === true;
}

/** Tries to run a program in bubblewrap with these mounts. Returns the reason for a failure, or null on success. */
function failureOf(mounts: readonly string[]): string | null {
  const args = [...BASE, "--ro-bind", "/", "/", "--proc", "/proc", "--dev", "/dev", ...mounts, "/bin/sh", "-c", ":"];
  const { status, error, stderr } = spawnSync("bwrap", args, { encoding: "utf8", cwd: "/", timeout: WAIT_MS_MAX });
  if ((error as NodeJS.ErrnoException | undefined)?.code === "ETIMEDOUT") return "bubblewrap did not end";
  return status === 0 ? null : error ? "bubblewrap is not installed" : stderr.trim().replace(/\.$/, "");
}
