/** How the user calls the tool: inside the repository through npm, elsewhere by name. */
export function toolCommand(): string {
  const isInRepository = import.meta.url.endsWith(".ts") && (process.argv[1] ?? "").endsWith("main.ts");
  return isInRepository ? "npm run -s seedbed --" : "npx seedbed";
}
