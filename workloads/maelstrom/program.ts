/** Finds out what kind of program a node is, and starts it with pipes for its standard streams. */
import * as fs from "node:fs";
import * as path from "node:path";
import { Readable } from "node:stream";
import { fileURLToPath } from "node:url";
import { quoted, UsageError } from "../../runtime/command/errors.ts";
import type { GuestOptions } from "../../runtime/guests/boot.ts";
import { loadGo } from "../../runtime/guests/go/module.ts";
import { startGo } from "../../runtime/guests/go/process.ts";
import { requireOptions } from "../../runtime/guests/options.ts";
import { programOf } from "../../runtime/guests/project/program.ts";
import { bootGuest } from "../../runtime/guests/realm.ts";
import type { Host } from "../../sim/host.ts";
import { absolute } from "../programs.ts";
import type { MaelstromNode } from "./definition.ts";

export type Outputs = {
  readonly onStdout: (chunk: string | Uint8Array) => void;
  readonly onStderr: (chunk: string | Uint8Array) => void;
  /** Called when the program exits by itself, without an uncaught error. */
  readonly onExit: (code: number) => void;
};

/** Starts the node with this index, and returns the function that writes to its standard input. */
export type Launch = (host: Host, index: number, outputs: Outputs) => (text: string) => void;

type Arguments = Pick<GuestOptions, "argv" | "env">;

const SCRIPT = /\.(?:[cm]?[jt]s|[jt]sx)$/;
const NODE_INTERPRETER = /[/\s](?:node|nodejs|tsx|ts-node)(?:\s|$)/;
const SHELL = /[/\s](?:ba|da|z)?sh(?:\s|$)/;
const HEAD_BYTES = 256;

/**
 * Returns the function that starts a node's program. Call it only while the scenario's file is calling `maelstrom`,
 * because relative paths are resolved from the call stack. Throws UsageError for a program that cannot run.
 */
export function launcherOf(node: MaelstromNode): Launch {
  const { file: given, ...options } = typeof node === "string" || node instanceof URL ? { file: node } : node;
  const file = typeof given === "string" ? absolute(given) : fileURLToPath(given);
  const status = fs.statSync(file, { throwIfNoEntry: false });
  if (status === undefined) throw new UsageError(`There is no file or folder ${quoted(file)} to run as a node.`);
  const shebang = status.isFile() ? shebangOf(file) : "";
  if (status.isFile() && (SCRIPT.test(file) || NODE_INTERPRETER.test(shebang))) return scriptLauncher(file, options);
  const next = nextStepFor(file, shebang);
  if (next === null) return goLauncher(file, options);
  throw new UsageError(`Seedbed simulates nodes in JavaScript, TypeScript and Go, and ${file} is ${next}`);
}

function shebangOf(file: string): string {
  const head = Buffer.alloc(HEAD_BYTES);
  const descriptor = fs.openSync(file, "r");
  try {
    return /^#!.*/.exec(head.toString("utf8", 0, fs.readSync(descriptor, head)))?.[0] ?? "";
  } finally {
    fs.closeSync(descriptor);
  }
}

/**
 * Returns why `file` cannot be simulated and what to do instead, or null if it may be a Go program. The Go loader
 * reports native binaries itself.
 */
function nextStepFor(file: string, shebang: string): string | null {
  const elsewhere = "Test it with Maelstrom itself (docs/simulation/maelstrom.md#programs).";
  const has = (name: string): boolean => fs.existsSync(path.join(file, name));
  if (SHELL.test(shebang)) return "a shell script. Give the file or the Go package that it starts.";
  if (shebang !== "") return `a script for ${shebang.slice(2).trim()}. ${elsewhere}`;
  if (/\.(?:py|rb|rs|jar|java|clj|exs?|c|cpp|cs|kt|hs)$/.test(file) || has("Cargo.toml"))
    return `in another language. ${elsewhere}`;
  return has("package.json") && !has("go.mod") ? "the folder of a Node project. Give the node's own file." : null;
}

/**
 * Returns a distinct process id for each node and boot. Under Maelstrom the nodes are processes of one machine, and
 * some use their ids.
 */
function machineOf(host: Host, index: number): { readonly pid: number } {
  return { pid: 1_000 * (host.boot.incarnation % 4_000) + index + 1 };
}

function scriptLauncher(file: string, options: Arguments): Launch {
  requireOptions(options);
  const program = programOf(file);
  return (host, index, { onStdout, onStderr, onExit }) => {
    const stdin = new Readable({ read: () => {} });
    const pipes = { stdin, stdout: onStdout, stderr: onStderr, onExit };
    bootGuest(host, program, { ...options, machine: machineOf(host, index), pipes }, "service");
    return (text) => void stdin.push(text);
  };
}

function goLauncher(file: string, options: Arguments): Launch {
  const module = loadGo(file);
  return (host, _index, outputs) => {
    // Limit goroutine stalls to 1 ms, because longer stalls would distort the latencies that a test reports.
    const stdin = startGo(host, module, { ...options, ...outputs, isStdinOpen: true, stallUsMax: 1000 });
    return (text) => stdin.write(text);
  };
}
