export const OVERLAY_VARIABLE: string;
export function writeOverlay(into: string, given: ReadonlyMap<string, string | null>): void;
export function overlayFolder(): string | null;
export function overlaidText(file: string): string | undefined;
export function probedText(file: string): string | undefined;
