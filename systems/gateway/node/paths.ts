/**
 * Path patterns. A pattern has literal segments, `:name` for any one segment, and a final `*name` for all remaining
 * ones.
 */

/** Splits a path into segments. Empty segments are dropped, so "/a/" and "/a" are the same path. */
export function segmentsOf(path: string): string[] {
  return path.split("/").filter((segment) => segment !== "");
}

export function isPattern(path: string): boolean {
  if (path === "/") return true;
  const names = segmentsOf(path).flatMap((segment) => (/^[:*]/.test(segment) ? [segment.slice(1)] : []));
  return /^(?=.)(\/([\w.~@+=,-]+|:\w+))*(\/\*\w+)?$/.test(path) && new Set(names).size === names.length;
}

/**
 * Matches a path's segments against a pattern. Returns the parameters as a query string, such as "id=7", or null if the
 * path does not match.
 */
export function match(pattern: readonly string[], segments: readonly string[]): string | null {
  let params = "";
  for (let i = 0; i < pattern.length; i++) {
    const part = pattern[i]!;
    if (part[0] === "*")
      return `${params}&${part.slice(1)}=${encodeURIComponent(segments.slice(i).join("/"))}`.slice(1);
    if (i === segments.length) return null;
    if (part[0] === ":") params += `&${part.slice(1)}=${encodeURIComponent(segments[i]!)}`;
    else if (part !== segments[i]) return null;
  }
  return pattern.length === segments.length ? params.slice(1) : null;
}

/** True if some path matches both patterns. */
export function overlap(a: readonly string[], b: readonly string[]): boolean {
  for (let i = 0; ; i++) {
    const x = a[i];
    const y = b[i];
    if (x?.[0] === "*" || y?.[0] === "*") return true;
    if (x === undefined || y === undefined) return x === y;
    if (x !== y && x[0] !== ":" && y[0] !== ":") return false;
  }
}
