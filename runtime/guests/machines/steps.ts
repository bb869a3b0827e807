/**
 * Records the file operations of one system call, with the results that the program has seen. The operations can then
 * be repeated on the disk, or on an overlay of it (a `View`), to check that they give the same results.
 */
import type { FileNames } from "../../../sim/disk/file-system.ts";
import type { FileTimes, SystemFiles } from "../../../sim/disk/system-calls.ts";
import { DiskError } from "../../../sim/host.ts";
import { type Handle, View, type ViewFiles } from "./view.ts";

export type Verb = keyof ViewFiles;

/** One file operation of a system call. */
export type Step = {
  readonly verb: Verb;
  readonly args: readonly unknown[];
  /** The error code, or null if the operation succeeded. */
  code: string | null;
  /** The parts of the result that the caller has looked at, by name. The name "" stands for the whole result. */
  readonly seen: Map<string, unknown>;
  /** For `open` and `openDirectory`, the handle that the caller has received. */
  opened?: Promised;
};

/**
 * A file handle whose `open` has so far been performed only on an overlay of the disk. `cell` identifies the handle,
 * also in its copies, and receives the disk's real handle once the `open` has taken effect.
 */
type Promised = { readonly path: string; readonly cell: Cell; readonly names?: FileNames };

/**
 * The placeholder for a file handle, whose `real` is set once the file is opened on the disk. `id` identifies the
 * operation that opened the file, and is the same in a rerun.
 */
export type Cell = { readonly id: string; real?: Handle; names?: FileNames };

/**
 * Performs one recorded file operation, either on the disk or on an overlay of it. Throws DiskError if the operation
 * fails.
 */
export type Target = (step: Pick<Step, "verb" | "args" | "opened">) => unknown;

const VERBS: readonly Verb[] = [
  ...(["open", "openDirectory", "close", "read", "list", "status", "sync", "syncDir"] as const),
  ...(["write", "truncate", "touch", "rename", "link", "unlink", "mkdir", "rmdir"] as const),
  ...(["stamp", "reuseInode", "firstLink"] as const),
];

/** Thrown if a file call cannot be answered by an overlay of the disk. The call is then made on the disk itself. */
export const NEEDS_DISK: Error = new Error("This call needs the disk.");

/** Returns a function that performs file operations on a new overlay of the disk, and leaves the disk unchanged. */
export function viewTarget(...root: ConstructorParameters<typeof View>): Target {
  const view = new View(...root);
  const handles = new Map<Cell, Handle>();
  return ({ verb, args: [of, ...rest], opened }) => {
    const subject = isPromised(of) ? (handles.get(of.cell) ?? of.cell.real) : of;
    const result: unknown = Reflect.apply(view[verb], view, [subject, ...rest]);
    if (opened !== undefined) handles.set(opened.cell, result as Handle);
    return result;
  };
}

/** Returns a function that performs recorded file operations on the disk itself. */
export function diskTarget(disk: SystemFiles): Target {
  return ({ verb, args: [of, ...rest], opened }) => {
    const real = isPromised(of) ? of.cell.real : of;
    // A sync in progress keeps its file open, even if the program has closed the descriptor.
    const subject = verb === "sync" ? { ...(real as Handle), isOpen: true } : real;
    const result: unknown = Reflect.apply(disk[verb], disk, [subject, ...rest]);
    // Give the real handle the placeholder's `names` object, so that the process sees a later rename of its file.
    if (opened !== undefined) opened.cell.real = Object.assign(result as Handle, { names: opened.cell.names ?? {} });
    return result;
  };
}

/**
 * Returns a file system interface that forwards each operation to `perform`. Only `space` and `inStoredOrder` are not
 * forwarded, and come from the second argument.
 */
export function filesOver(
  perform: (verb: Verb, args: readonly unknown[]) => unknown,
  { space, inStoredOrder }: Pick<SystemFiles, "space" | "inStoredOrder">,
): SystemFiles {
  const files: { [name: string]: unknown } = { space, inStoredOrder };
  for (const verb of VERBS) files[verb] = (...args: unknown[]) => perform(verb, args);
  return files as SystemFiles;
}

/** Performs an operation on `target`, appends it to `steps`, and returns the result for the caller. */
export function record(
  target: Target,
  steps: Step[],
  { verb, args }: Pick<Step, "verb" | "args">,
  newCell: () => Cell,
): unknown {
  const step: Step = { verb, args, code: null, seen: new Map() };
  if (verb === "open" || verb === "openDirectory") {
    const cell = newCell();
    step.opened = { path: args[0] as string, cell, names: (cell.names ??= {}) };
  }
  steps.push(step);
  let result: unknown;
  try {
    result = target(step);
  } catch (error) {
    if (error instanceof DiskError) step.code = error.code;
    throw error;
  }
  if (verb === "read" || verb === "list" || verb === "firstLink") step.seen.set("", result);
  if (verb !== "status") return step.opened ?? result;
  // Note which fields the caller reads, so that a test for existence does not depend on the file's size or times.
  return new Proxy(result as object, {
    get: (status, name: string) => step.seen.set(name, Reflect.get(status, name)).get(name),
  });
}

/**
 * Repeats recorded file operations on `target`. Stops at the first one whose result differs from what the program has
 * seen, and returns it. Returns undefined if none differs.
 */
export function firstDifference(steps: readonly Step[], target: Target): Step | undefined {
  return steps.find((step) => {
    let result: unknown;
    try {
      result = target(step);
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      return error.code !== step.code;
    }
    for (const [name, value] of step.seen)
      if (!isSame(value, name === "" ? result : Reflect.get(result as object, name))) return true;
    return step.code !== null;
  });
}

/** Returns the file operations of a system call, except lookups of symbolic links and automatic changes of metadata. */
export function mainSteps(steps: readonly Step[]): readonly Step[] {
  return steps.filter(({ verb }) => verb !== "firstLink" && verb !== "stamp" && verb !== "reuseInode");
}

/**
 * True if the operation shows that its system call has changed a file or a directory. Every such call sets the
 * timestamps of a file (`touch`), or else renames, links or removes it.
 */
export function isChange({ verb, code }: Step): boolean {
  return code === null && ["touch", "rename", "link", "unlink", "rmdir"].includes(verb);
}

/** Returns the path of the file that an operation is made on. */
export function pathOf({ args: [of] }: Step): string {
  return typeof of === "string" ? of : (of as Handle).path;
}

/**
 * Returns a phrase for the trace about a file call that neither reads nor changes data, such as "finds no file /lock".
 * Such calls decide races between processes. Returns null for other calls.
 */
export function findingOf(path: string, all: readonly Step[]): string | null {
  const steps = mainSteps(all);
  const last = steps.at(-1);
  if (last === undefined) return null;
  const { verb, args, code, seen } = last;
  if (verb === "status" && typeof args[0] === "string" && steps.length === 1)
    return code === null ? `finds that ${path} exists${statusText(seen)}` : `finds no file ${path}`;
  if (verb === "open" && code === "ENOENT") return null;
  const action =
    verb === "open" || verb === "mkdir" ? "create" : verb === "unlink" || verb === "rmdir" ? "remove" : verb;
  if (code !== null)
    return `fails to ${action} ${path}${typeof args[1] === "string" ? ` to ${args[1]}` : ""} (${code})`;
  if (verb === "list") return `lists ${path}: ${(seen.get("") as string[]).join(", ") || "nothing"}`;
  const isReplacing =
    steps[0]!.code === null && steps.some((each) => each.verb === "truncate") && steps[0]!.verb === "status";
  return isReplacing ? `opens ${path}, which exists, to overwrite it` : null;
}

/** Formats the file size and timestamps that a program has read, with Node's field names. Empty if it read neither. */
function statusText(seen: Step["seen"]): string {
  const times = seen.get("times") as FileTimes | null | undefined;
  const parts = [
    ...(seen.has("size") ? [`size ${seen.get("size")}`] : []),
    ...(times ? [`birthtimeMs ${times.bornMs}`, `mtimeMs ${times.modifiedMs}`, `ctimeMs ${times.changedMs}`] : []),
  ];
  return parts.length === 0 ? "" : ` (${parts.join(", ")})`;
}

function isSame(x: unknown, y: unknown): boolean {
  if (x instanceof Uint8Array) return Buffer.compare(x, y as Uint8Array) === 0;
  return x === y || JSON.stringify(x) === JSON.stringify(y);
}

export function isPromised(of: unknown): of is Promised {
  return typeof of === "object" && of !== null && "cell" in of;
}
