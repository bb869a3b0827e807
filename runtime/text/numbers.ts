/** Number formatting for the terminal and the HTML page. It has no imports, because the page bundles it. */

/** Rounds a number and adds thousands separators, regardless of the locale: 1234567 becomes "1,234,567". */
export function grouped(value: number): string {
  return String(Math.round(value)).replace(/\B(?=(\d{3})+$)/g, ",");
}

/** Formats a count with its noun, such as "1 run" or "2,000 runs". */
export function counted(count: number, noun: string, plural: string = `${noun}s`): string {
  return `${grouped(count)} ${count === 1 ? noun : plural}`;
}
