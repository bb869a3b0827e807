export function probeCall(number: number, mayHideReflect: boolean): string;
export function asInsertion(code: string): string;
export function withoutProbes(text: string): string;
export function originalColumn(text: string, line: number, column: number): number;
export function installProbes(): void;
export function takeExecutedProbes(): number[] | undefined;
