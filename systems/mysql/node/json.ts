/**
 * Copies MySQL's JSON columns exactly. MySQL parses every fraction in JSON text as a double, but a stored document may
 * hold decimals, so its text is not always a faithful copy.
 */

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

/**
 * Returns an SQL expression that formats a non-NULL JSON column as a literal. A document that would change when parsed
 * from its text is instead marked as `json<hex>`, for `buildMarkedJson`.
 */
export function jsonLiteralOf(column: string): string {
  const isStable = `CAST(${column} AS BINARY) = CAST(CAST(CAST(${column} AS CHAR) AS JSON) AS BINARY)`;
  return `IF(${isStable}, CONCAT('CONVERT(x''', HEX(${column}), ''' USING utf8mb4)'), CONCAT('json<', HEX(${column}), '>'))`;
}

/**
 * Replaces each `json<hex>` marker in a row with an SQL expression that builds the document. No other literal can
 * contain such a marker.
 */
export function buildMarkedJson(row: string): string {
  return row.replace(MARKED, (_, hex: string) => {
    const tokens = Buffer.from(hex, "hex").toString().match(TOKEN)!;
    return `CAST(${tokens.map(sqlOf).join("")} AS JSON)`;
  });
}

function sqlOf(token: string): string {
  if (token.startsWith('"')) return `_utf8mb4 x'${Buffer.from(JSON.parse(token)).toString("hex")}'`;
  if (!/^-?\d/.test(token)) return PUNCTUATION[token] ?? `CAST('${token}' AS JSON)`;
  // Distinguish doubles from decimals. MySQL prints a double with the fewest digits, and a whole one with ".0". In SQL,
  // a literal is a double only if it has an exponent.
  if (!/^-?\d+\.\d+$/.test(token)) return token;
  const digitsOf = (text: string): string => text.replace(/e.*|\D/g, "").replace(/^0+|0+$/g, "");
  const isShortest = !/\.\d+0$/.test(token) && digitsOf(`${Number(token)}`) === digitsOf(token);
  // MySQL prints a whole double of 1e15 or more with an exponent, so 16 or more digits and ".0" mean a decimal.
  return isShortest && !/^-?\d{16,}\.0$/.test(token) ? `${token}e0` : token;
}
