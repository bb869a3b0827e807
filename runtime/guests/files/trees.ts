/**
 * Implements rmSync and cpSync, which newer versions of Node run natively on whole trees. They are built from the
 * binding's blocking calls, so that each step is an operation of the simulated disk.
 */
import * as posix from "node:path/posix";
import type { Internal } from "../internals.ts";

const TYPE = 0o170000;
const FOLDER = 0o040000;
const LINK = 0o120000;

/** The options of `cpSync`: `force`, `dereference`, `errorOnExist` and `verbatimSymlinks`. */
type CopyOptions = readonly [isForced: boolean, follows: boolean, mustBeNew: boolean, isVerbatim: boolean];

export function treeCalls(binding: Internal): Internal {
  const modeOf = (path: string): number | null => {
    const status = binding["lstat"](path, false, undefined, false) as Float64Array | undefined;
    return status === undefined ? null : status[1]!;
  };
  const isFolder = (path: string): boolean => ((modeOf(path) ?? 0) & TYPE) === FOLDER;
  const namesIn = (path: string): readonly string[] => binding["readdir"](path, "utf8", false);

  const remove = (path: string): void => {
    if (modeOf(path) === null) return;
    try {
      if (isFolder(path)) {
        for (const name of namesIn(path)) remove(`${path}/${name}`);
        binding["rmdir"](path);
      } else binding["unlink"](path);
    } catch (error) {
      // As in Node, it is no error if another process has removed the path first.
      if ((error as NodeJS.ErrnoException).code !== "ENOENT") throw error;
    }
  };
  const copyFile = (from: string, to: string): void => {
    if (modeOf(to) !== null) binding["unlink"](to);
    binding["copyFile"](from, to, 0);
  };
  const copyLink = (from: string, to: string, isVerbatim: boolean): void => {
    const target: string = binding["readlink"](from);
    if (modeOf(to) !== null) binding["unlink"](to);
    binding["symlink"](isVerbatim ? target : posix.resolve(binding["realpath"](posix.dirname(from)), target), to, 0);
  };
  const copyFolder = (from: string, to: string, ...options: CopyOptions): void => {
    const [isForced, follows, mustBeNew, isVerbatim] = options;
    if (modeOf(to) === null) binding["mkdir"](to, modeOf(from), true);
    for (const name of namesIn(from)) {
      const source: string = follows ? binding["realpath"](`${from}/${name}`) : `${from}/${name}`;
      const target = `${to}/${name}`;
      if (isFolder(source)) copyFolder(source, target, ...options);
      else if (((modeOf(source) ?? 0) & TYPE) === LINK) copyLink(source, target, isVerbatim);
      else if (modeOf(target) === null || isForced) copyFile(source, target);
      else if (mustBeNew) throw copyError("ERR_FS_CP_EEXIST", `Target already exists: ${target}`);
    }
  };
  return {
    // Node's library has already validated the call, so a directory reaches this function only with `recursive`.
    rmSync: (path: string) => remove(path),
    cpSyncCheckPaths: (from: string, to: string, _follows: boolean, isRecursive: boolean) => {
      binding["lstat"](from, false);
      if (isFolder(from) && !isRecursive)
        throw copyError("ERR_FS_EISDIR", `Recursive option not enabled, cannot copy a directory: ${from}`);
      if (from === to) throw copyError("ERR_FS_CP_EINVAL", `Invalid src or dest: ${from}`);
      const parent = to.slice(0, to.lastIndexOf("/"));
      if (parent !== "" && modeOf(parent) === null) binding["mkdir"](parent, 0o777, true);
    },
    cpSyncOverrideFile: copyFile,
    cpSyncCopyDir: copyFolder,
  };
}

function copyError(code: string, message: string): Error {
  return Object.assign(new Error(message), { code, syscall: "cp" });
}
