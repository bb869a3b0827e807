export function registerTypeScript(): Promise<void>;
export function registerStripper(): Promise<void>;
