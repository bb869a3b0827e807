/**
 * Compares two values by their JSON, including the entries of Maps. Used to compare the state that a listener rebuilt
 * from events with the system's own.
 */
export function isEqual(a: unknown, b: unknown): boolean {
  const text = (value: unknown): string => JSON.stringify(value, (_, it) => (it instanceof Map ? [...it] : it));
  return a === b || text(a) === text(b);
}
