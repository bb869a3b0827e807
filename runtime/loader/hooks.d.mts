export function registerHooks(url: URL, data?: unknown): Promise<void>;
export function isInThread(): boolean;
