/**
 * Makes a build for GOOS=js compile the files that each package has for Linux. Only the runtime, and packages that need
 * assembly on Linux, keep their files for js. The host then implements Linux's system calls.
 */
import * as fs from "node:fs";
import * as path from "node:path";
import { UsageError } from "../../../command/errors.ts";
import type { Toolchain } from "../toolchain.ts";
import { edit, hasEdits, type Sources } from "./edits.ts";
import { misfit } from "./failures.ts";
import type { GoPackage } from "./packages.ts";

/** The new text of each file by its absolute path, or null to hide it. */
export type Overlay = Map<string, string | null>;

/** The standard packages that call the operating system. The others depend on the processor, or on nothing. */
const SYSTEM_PACKAGES = new Set(
  `syscall time os os/exec os/signal os/user net net/http mime log/syslog path/filepath archive/tar crypto/rand
  crypto/x509 crypto/internal/sysrand internal/poll internal/filepathlite internal/syscall/unix
  internal/syscall/execenv`.split(/\s+/),
);
/** It would ask Linux for the features of a RISC-V processor. */
const PROCESSOR_PACKAGE = "golang.org/x/sys/cpu";

/** `linux` and `js` list the same program. Throws UsageError if an edit does not fit. */
export function overlayFor(linux: readonly GoPackage[], js: readonly GoPackage[], toolchain: Toolchain): Overlay {
  const overlay: Overlay = new Map();
  const jsByPath = new Map(js.map((each) => [each.ImportPath, each]));
  for (const forLinux of linux) {
    const forJs = jsByPath.get(forLinux.ImportPath);
    if (forJs === undefined || forLinux.Dir === undefined) continue;
    // In GOPATH mode, the path of a vendored package begins with that of its project.
    const name = forLinux.ImportPath.replace(/^.*\/vendor\//, "");
    const { GoFiles: present = [] } = forJs;
    const wanted = takesLinuxFiles(name, forLinux, forJs) ? forLinux.GoFiles! : present;
    const inFolder = (file: string): string => path.join(forLinux.Dir!, file);
    for (const file of present) if (!wanted.includes(file)) overlay.set(inFolder(file), null);

    const read = hasEdits(name) ? wanted : wanted.filter((file) => !present.includes(file));
    const originals: Sources = new Map(read.map((file) => [file, fs.readFileSync(inFolder(file), "utf8")]));
    const sources = new Map(originals);
    const missing = hasEdits(name) ? edit(name, sources, toolchain.minor) : [];
    if (missing.length > 0) throw new UsageError(misfit(forLinux, toolchain, `it lacks ${missing.join(", ")}`));
    for (const [file, text] of sources) {
      // Go reads a constraint from the end of a file's name. This name has none, and keeps the order of the files.
      if (originals.has(file) && !present.includes(file))
        overlay.set(inFolder(file.replace(/\.|$/, "_$&")), unconstrained(text, `${shownFolder(forLinux)}/${file}`));
      else if (text !== originals.get(file)) overlay.set(inFolder(file), text);
    }
  }
  return overlay;
}

function takesLinuxFiles(name: string, linux: GoPackage, js: GoPackage): boolean {
  if (linux.GoFiles === undefined) return false;
  if (linux.Standard) return SYSTEM_PACKAGES.has(name);
  const needsAssembly = linux.SFiles?.some((file) => !js.SFiles?.includes(file)) === true;
  return hasEdits(name) || !(needsAssembly || name === PROCESSOR_PACKAGE);
}

/** As -trimpath names it. */
function shownFolder({ ImportPath, Module }: GoPackage): string {
  if (ImportPath.startsWith("_/")) return ".";
  return Module?.Version ? `${Module.Path}@${Module.Version}${ImportPath.slice(Module.Path.length)}` : ImportPath;
}

/** Removes the build constraints, except the version of the language. Stacks and errors call the result `shownAs`. */
export function unconstrained(text: string, shownAs: string): string {
  const source = text.replace(/^\uFEFF/, "");
  const header = /^(?:\s|\/\/.*|\/\*[\s\S]*?\*\/)*/.exec(source)![0]; // it matches the empty string
  const free = header.replace(/^\/\/(?:go:build| *\+build)\s.*/gm, (line) => {
    const version = /^\/\/go:build(?: [^|]*&&)? (go1\.\d+)(?: &&[^|]*)?$/.exec(line.replace(/\([^()]*\)/g, "x"));
    return version === null ? "//" : `//go:build ${version[1]}`;
  });
  return `//line ${shownAs}:1:1\n${free}${source.slice(header.length)}`;
}
