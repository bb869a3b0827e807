/**
 * A constant that selects a code path by size, and that a simulated run may lower so that its small data takes the path
 * for large data, like a knob of FoundationDB. Only scenarios/knobs.ts changes `value`, for one whole run and for all
 * hosts alike. Read `value` where it is needed, and never while a module loads.
 */
export type Knob = { readonly value: number };
