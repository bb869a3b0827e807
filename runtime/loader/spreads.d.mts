export const SUPPORTED: { readonly "object-rest-spread": false };
export function optimizeSpreads(file: string): void;
