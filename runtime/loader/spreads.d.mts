export const SUPPORTED: { readonly "object-rest-spread": false };
export function quickenSpreads(file: string): void;
