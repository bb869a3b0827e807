export function noteRealReads(ownUrl: string): void;
