export function buildOf(entry: string): Promise<string | null>;
export function builtUrl(source: string): string;
export function isBuilt(): boolean;
export function shippedEntries(root: string): Record<string, string>;
export const bundleUrl: string | null;
export const BUNDLE_VARIABLE: string;
