/** How a process has used a path. That decides when a change takes effect. */
export type Reading =
  /** A part of the program, which the next round loads again. */
  | "reloaded"
  /** A part of the program, which only a new process loads again. */
  | "kept"
  /** Like "kept". The module also holds on to other files, so that every change needs a new process. */
  | "commonjs"
  /** Any other file or folder, which the next round reads again. */
  | "data"
  /** Any other file or folder, which Node or a package may remember. */
  | "consulted"
  /** It matters only whether the path exists, and where its links lead. */
  | "probed"
  /** The test writes the file itself, so a change is no edit. */
  | "written"
  /** Likewise for a folder and all that is in it. */
  | "temporary";
export const READ_FILES_VARIABLE: string;
export const IS_NOTING: boolean;
export function noteRead(file: string, how?: Reading): void;
export function isProgramPart(how: Reading): boolean;
export function noteNearest(folder: string, name: string, how?: Reading): string | null;
export function noteLookup(request: string, importer: string, isRequired?: boolean): void;
