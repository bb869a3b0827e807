/** What tells one run of a campaign from every other. */
export type RunName = { readonly scenario: string; readonly seed: string; readonly corpusId?: string };
