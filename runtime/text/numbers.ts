/** Number formatting for the terminal and the HTML page. It has no imports, because the page bundles it. */

/** 1234567 as "1,234,567", whatever the locale. */
export function grouped(value: number): string {
  return String(Math.round(value)).replace(/\B(?=(\d{3})+$)/g, ",");
}

/** "1 run", "2,000 runs". */
export function counted(count: number, noun: string, plural: string = `${noun}s`): string {
  return `${grouped(count)} ${count === 1 ? noun : plural}`;
}
