/** How a process of `campaign --watch` has used a path, which determines how a change to it is applied. */
export type Reading =
  /** A module that the next round of `--watch` reloads in the same process. */
  | "reloaded"
  /** A module that cannot be reloaded, so a change to it needs a new process. */
  | "kept"
  /** A module that cannot be reloaded and may retain other modules, so any change needs a new process. */
  | "commonjs"
  /** A data file or folder that the next round of `--watch` reads again. */
  | "data"
  /** A data file or folder whose content Node or a package may have cached. */
  | "consulted"
  /** A path for which only its existence and the target of its links matter. */
  | "probed"
  /** A file that the test writes itself, so a change to it does not count as an edit. */
  | "written"
  /** A temporary folder that the test created. Changes inside it do not count as edits. */
  | "temporary";
export const READ_FILES_VARIABLE: string;
export const IS_NOTING: boolean;
export function noteRead(file: string, how?: Reading): void;
export function isProgramPart(how: Reading): boolean;
export function noteNearest(folder: string, name: string, how?: Reading): string | null;
export function noteLookup(request: string, importer: string, isRequired?: boolean): void;
