/** Copies MySQL's JSON columns. MySQL reads every fraction in JSON text as a double, but a document may hold decimals. */

const MARKED = /json<([\dA-F]+)>/g;
const TOKEN = /"(?:[^"\\]|\\.)*"|[^\s"{}[\],:]+|\S/g;
const PUNCTUATION: { readonly [token: string]: string } = {
  "{": "JSON_OBJECT(",
  "[": "JSON_ARRAY(",
  "}": ")",
  "]": ")",
  ",": ",",
  ":": ",",
};

/** SQL for the literal of a value that is not NULL. It marks a document that would change if its text were read again. */
export function jsonLiteralOf(column: string): string {
  const isStable = `CAST(${column} AS BINARY) = CAST(CAST(CAST(${column} AS CHAR) AS JSON) AS BINARY)`;
  return `IF(${isStable}, CONCAT('CONVERT(x''', HEX(${column}), ''' USING utf8mb4)'), CONCAT('json<', HEX(${column}), '>'))`;
}

/** Replaces each marked document of a row with an expression that builds it. No other literal has such a mark. */
export function buildMarkedJson(row: string): string {
  return row.replace(MARKED, (_, hex: string) => {
    const tokens = Buffer.from(hex, "hex").toString().match(TOKEN)!;
    return `CAST(${tokens.map(sqlOf).join("")} AS JSON)`;
  });
}

function sqlOf(token: string): string {
  if (token.startsWith('"')) return `_utf8mb4 x'${Buffer.from(JSON.parse(token)).toString("hex")}'`;
  if (!/^-?\d/.test(token)) return PUNCTUATION[token] ?? `CAST('${token}' AS JSON)`;
  // MySQL prints a double with the fewest digits, and a whole one with ".0". In SQL, only an exponent makes a double.
  if (!/^-?\d+\.\d+$/.test(token)) return token;
  const digitsOf = (text: string): string => text.replace(/e.*|\D/g, "").replace(/^0+|0+$/g, "");
  const isShortest = !/\.\d+0$/.test(token) && digitsOf(`${Number(token)}`) === digitsOf(token);
  // A whole double from 1e15 on is printed with an exponent.
  return isShortest && !/^-?\d{16,}\.0$/.test(token) ? `${token}e0` : token;
}
