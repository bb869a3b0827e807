/** Replaces the secrets in environment variables, before a program or a file can get them. */

const PLACEHOLDER = "placeholder";
const SECRET_NAME =
  /PASS|PWD|(?:^|[_-])PW(?:$|[_-])|SECRET|TOKEN|KEY|CREDENTIAL|PRIVATE|AUTH|SALT|PEPPER|SIGN|DSN|WEBHOOK|COOKIE|SESSION|PIN$/i;
/** Settings about a secret, such as TOKEN_TTL, are none. */
const SETTING_NAME =
  /_(?:TTL|EXPIRY|EXPIRES(?:_IN)?|TIMEOUT|SECONDS|MS|ENABLED|PREFIX|HEADER|LENGTH|ROUNDS|HOST|PORT|FILE|PATH|DIR|ALGORITHM)$/i;
const URL_START = /^[a-z][a-z\d+.-]*:\/\//i;
/** A password may hold "@" and "/" unescaped, so the user information ends at the last "@" before a host name. */
const USER_INFORMATION = /([a-z][a-z\d+.-]*:\/\/)([^\s:/@]*)(:\S*)?@(?=[^\s@]+(?:\s|$))/gi;
const PARAMETER = /(?<![\w-])([\w-]+)=('[^']*'|"[^"]*"|[^\s&;]+)/g;

/** The value without passwords in URLs and connection strings. */
export function withoutPasswords(value: string): string {
  return value
    .replace(USER_INFORMATION, (all, scheme: string, user: string, password?: string) => {
      if (password !== undefined) return `${scheme}${user}:${PLACEHOLDER}@`;
      // Without a password, the user of a web address is a token, and that of Redis is the password.
      return /^(?:http|redis)/i.test(scheme) ? `${scheme}${PLACEHOLDER}@` : all;
    })
    .replace(PARAMETER, (all, name: string) => (isSecretName(name) || name === "sig" ? `${name}=${PLACEHOLDER}` : all));
}

/** The value of a variable without any secret. A key keeps its length and alphabet, because programs check them. */
export function withoutSecrets(name: string, value: string): string {
  if (!isSecretName(name) && !value.includes("PRIVATE KEY-----")) return withoutPasswords(value);
  if (/^(?:|true|false)$/i.test(value)) return value;
  if (URL_START.test(value)) {
    const masked = withoutPasswords(value);
    return /^http/i.test(value) ? masked.replace(/^(\w+:\/\/[^/]+)\/.+/s, `$1/${PLACEHOLDER}`) : masked;
  }
  if (/^[\da-f]{16,}$/i.test(value)) return "".padEnd(value.length, "0123456789abcdef");
  const padding = /^[\w+/]+(={0,2})$/.exec(value)?.[1] ?? "";
  return PLACEHOLDER.padEnd(value.length - padding.length, "x") + padding;
}

function isSecretName(name: string): boolean {
  return SECRET_NAME.test(name) && !SETTING_NAME.test(name);
}
