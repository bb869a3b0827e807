/** The real paths that the guests of this process have read, listed or missed. A cached result depends on them. */
export const touchedPaths: Set<string> = new Set();
