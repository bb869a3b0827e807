/** Compares what a listener has rebuilt with what its system shows. */
export function isEqual(a: unknown, b: unknown): boolean {
  const text = (value: unknown): string => JSON.stringify(value, (_, it) => (it instanceof Map ? [...it] : it));
  return a === b || text(a) === text(b);
}
