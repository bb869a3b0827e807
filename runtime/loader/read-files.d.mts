export type Reading = "reloaded" | "kept" | "commonjs";
export const READ_FILES_VARIABLE: string;
export function noteRead(file: string, how?: Reading): void;
