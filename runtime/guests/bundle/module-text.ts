/**
 * A program that awaits at its top level is bundled as an ES module, since no other form allows it. Here the one module
 * becomes the body of an async function: what is left of its imports are modules of Node, in the regular form in which
 * esbuild writes them.
 */

const IMPORT = /^import\s+(?:([\w$]+)\s*,?\s*)?(?:\*\s+as\s+([\w$]+)\s*|\{([^}]*)\}\s*)?from\s+("[^"]+");$/gm;
const PLAIN_IMPORT = /^import\s+("[^"]+");$/gm;
const EXPORT = /^export\s*\{([^}]*)\};$/gm;

/** Lines that `asFunction` puts in front of the first one. */
export const LINES_BEFORE = 2;

/** `exports` has a getter for each name, so that a name can be used before the last await is over. */
export function asFunction(text: string): string {
  const getters: string[] = [];
  const body = text
    .replace(IMPORT, (_all, main?: string, space?: string, names?: string, from?: string) => {
      const module = `require(${from})`;
      return [
        main === undefined ? "" : `const ${main} = __default(${module});`,
        space === undefined ? "" : `const ${space} = ${module};`,
        names === undefined ? "" : `const {${names.replace(/\s+as\s+/g, ": ")}} = ${module};`,
      ].join(" ");
    })
    .replace(PLAIN_IMPORT, "require($1);")
    .replace(EXPORT, (_all, names: string) => {
      for (const each of names.split(",").map((name) => name.trim())) {
        const [local, exported = local] = each.split(/\s+as\s+/);
        if (local !== "") getters.push(`${JSON.stringify(exported)}: { enumerable: true, get: () => ${local} }`);
      }
      return "";
    });
  return (
    "const __default = (module) => module.default ?? module;\n" +
    `return (async () => { Object.defineProperties(exports, { ${getters.join(", ")} });\n${body}\n})();`
  );
}
