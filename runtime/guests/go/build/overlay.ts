/**
 * Makes a build for GOOS=js compile the files that each package has for Linux. Only the runtime, and packages that need
 * assembly on Linux, keep their files for js. The host then implements Linux's system calls.
 */
import * as fs from "node:fs";
import * as path from "node:path";
import { UsageError } from "../../../command/errors.ts";
import type { Toolchain } from "../toolchain.ts";
import { edit, hasEdits, type Sources } from "./edits.ts";
import { cannotAdaptMessage } from "./failures.ts";
import type { GoPackage } from "./packages.ts";

/** Replacement text for source files, keyed by absolute path. Null hides the file from the build. */
export type Overlay = Map<string, string | null>;

/**
 * The standard packages that call the operating system, and so need their Linux files. The rest keep their files for
 * js.
 */
const SYSTEM_PACKAGES = new Set(
  `syscall time os os/exec os/signal os/user net net/http mime log/syslog path/filepath archive/tar crypto/rand
  crypto/x509 crypto/internal/sysrand internal/poll internal/filepathlite internal/syscall/unix
  internal/syscall/execenv`.split(/\s+/),
);
/** This package keeps its files for js, because its Linux files would query the features of a RISC-V processor. */
const PROCESSOR_PACKAGE = "golang.org/x/sys/cpu";

/**
 * Computes the overlay from the program's packages as listed for Linux and for js. Throws UsageError if an edit fails.
 */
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
    if (missing.length > 0)
      throw new UsageError(cannotAdaptMessage(forLinux, toolchain, `it lacks ${missing.join(", ")}`));
    for (const [file, text] of sources) {
      // Go infers a constraint from a suffix such as _linux. Appending "_" to the base name removes it, and keeps the
      // file order.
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

/** Returns a package's directory as it appears in stack traces of a build with -trimpath. */
function shownFolder({ ImportPath, Module }: GoPackage): string {
  if (ImportPath.startsWith("_/")) return ".";
  return Module?.Version ? `${Module.Path}@${Module.Version}${ImportPath.slice(Module.Path.length)}` : ImportPath;
}

/**
 * Removes a Go file's build constraints, except for the language version. Stacks and errors show the file as `shownAs`.
 */
export function unconstrained(text: string, shownAs: string): string {
  const source = text.replace(/^\uFEFF/, "");
  const header = /^(?:\s|\/\/.*|\/\*[\s\S]*?\*\/)*/.exec(source)![0]; // the pattern always matches
  const free = header.replace(/^\/\/(?:go:build| *\+build)\s.*/gm, (line) => {
    const version = /^\/\/go:build(?: [^|]*&&)? (go1\.\d+)(?: &&[^|]*)?$/.exec(line.replace(/\([^()]*\)/g, "x"));
    return version === null ? "//" : `//go:build ${version[1]}`;
  });
  return `//line ${shownAs}:1:1\n${free}${source.slice(header.length)}`;
}
