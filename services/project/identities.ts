/**
 * Replaces identifying data in an environment variable by placeholders: user names, mail addresses, ids, subdomains and
 * paths. They look like ordinary settings, but some grant access, as the URL of a tunnel does. A program treats them as
 * opaque names, so it also works with placeholders.
 */
import { isIP } from "node:net";
import { isKnownName, wordsOfName } from "./harmless.ts";
import { type Placeholders, UUID } from "./placeholders.ts";

/** Matches the words that are not replaced: generic ones, and those by which a client library recognizes a service. */
const COMMON = new RegExp(
  `^(?:.{0,3}|v\\d+\\w*|(?:s3[.-])?[a-z]{2}(?:-gov)?-(?:north|south|east|west|central)+-\\d|${`admin auth cache database default development dynamodb
  email example guest hello info local localhost login mail mongo mongodb mysql no-?reply oauth2? postgres rabbitmq redis
  root sandbox smtp storage support test token user`.replace(/\s+/g, "|")})$`,
  "i",
);
const IDENTITY_NAME =
  /(?:^|_|PG)(?:USER(?:_?NAME)?|BUCKET|TOPIC|(?:UU)?ID|PHONE(?:_NUMBER)?|MOBILE|ZIP(?:_?CODE)?|POSTAL_CODE)S?(?:_(?:DEV|TEST|PROD|LOCAL)[A-Z]*)?$/;
const ADDRESS_NAME = /HOST|DOMAIN|SERVER|BROKER|NODE|PEER|ENDPOINT|ADDR|ORIGIN|URL/;
const CODE_NAME = /CODE|PIN|PASS|SECRET|NUMBER/;
const USUAL_PORT = /^(?:25|80|443|587|1025|2379|[3-9]0[08]\d|3306|4222|4566|5432|5672|6379|9092|9200|11211|27017)$/;
const PRIVATE_IP = /^(?:(?:0|10|127|169\.254|172\.(?:1[6-9]|2\d|3[01])|192\.168|255)\.|[:f])/i;
/** Matches a value that looks like the path of a URL: an absolute path without a dot, and outside folders like /etc. */
const ROUTE = /^\/(?!(?:app|data|etc|mnt|opt|run|srv|tmp|usr|var)\b)[^.]*$/;
const MAIL = /(?:([\p{L} "]+)(?=<))?(<?)([\p{L}\d._+-]+)@((?:[a-z\d-]+\.)+[a-z]{2,})/gu;
/** Matches either a URL (groups: scheme, user, password, hosts, path) or a pair like `key=value` (key, sign, value). */
const PART =
  /([a-z][a-z\d+.-]*:\/\/)(?:([^\s:/"']*)(:[^\s@/]*)?@)?((?:[\w.:[\]-]|,(?!\w+:\/\/))*)([^\s?#"',;]*)|([\w-]+)(["']?\s*[=:]\s*["']?|(?<=--[\w-]+) +)(?![a-z][\w+.-]*:\/\/|\/\/)([\w.@+/:-]+)/gi;

/** Replaces the identifying data in the value of the variable `name`. Other secrets must already be replaced. */
export function withoutIdentities(name: string, value: string, placeholders: Placeholders): string {
  const isKept = (text: string): boolean =>
    COMMON.test(text) || placeholders.isIssued(text) || placeholders.isPublic(text);
  const ofWord = (text: string): string => {
    if (isKept(text)) return text;
    return UUID.test(text) || /^(?:\d+|[\da-f]{16,})$/.test(text) ? placeholders.of(text) : placeholders.ofText(text);
  };
  // Replace subdomains and public IP addresses. Keep the last two labels of a domain, such as "amazonaws.com", because
  // they are public and client libraries recognize their provider by them.
  const ofHost = (host: string): string => {
    if (isKept(host) || (isIP(host) !== 0 && PRIVATE_IP.test(host))) return host;
    if (isIP(host) === 0) return host.replace(/[^.]+(?=(?:\.[^.]+){2})/g, ofWord);
    return placeholders.of(host, (_, serial) => `${isIP(host) === 4 ? "192.0.2." : "2001:db8::"}${serial + 1}`);
  };
  const ofMail = (all: string, person: string | undefined, bracket: string, local: string, domain: string): string => {
    const address = `${local}@${domain}`;
    if (isKept(address) || /^example\.\w+$/.test(domain)) return all;
    const other = `${ofWord(local)}@${ofHost(domain)}`;
    // Register the whole address, so that a request which contains it gets the same placeholder.
    const shown = other === address ? address : placeholders.of(address, () => other);
    return (person ?? "").replace(/\p{L}+/gu, ofWord) + bracket + shown;
  };
  const ofItem = (key: string, text: string): string => {
    const words = wordsOfName(key).join("_");
    if (isKept(text)) return text;
    if (text.includes("@")) return text.replace(MAIL, ofMail);
    if (IDENTITY_NAME.test(words) || (/^\d+$/.test(text) && CODE_NAME.test(words) && !isKnownName(key)))
      return ofWord(text);
    if (ROUTE.test(text)) return text.replace(/[^/]+/g, ofWord);
    const [, host, port] = /^([\w.-]+):(\d+)$/.exec(text) ?? [];
    const isAddress = ADDRESS_NAME.test(words);
    if (host === undefined) return text.replace(/^[^/]+/, (it) => (isAddress || isIP(it) !== 0 ? ofHost(it) : it));
    // Text of the form `name:digits` may be a user and a PIN. Keep the digits only if they are likely to be a port.
    return `${ofHost(host)}:${isAddress || /\.|^localhost$/.test(host) || USUAL_PORT.test(port!) ? port : ofWord(port!)}`;
  };
  const ofPart = (...[, scheme, user, password = "", hosts = "", path = "", key = "", sign, text = ""]: string[]) => {
    if (scheme === undefined) return key + sign + ofItem(key, text);
    const account = user === undefined ? "" : `${user.includes("@") ? ofItem("", user) : ofWord(user)}${password}@`;
    const isRemote = /^(?:http|ws)/i.test(scheme) && hosts.includes(".") && !hosts.startsWith("127.");
    const located = hosts.replace(/(?<=\[)[^\]]+|(?<=^|,)[\w.-]+/g, ofHost);
    return scheme + account + located + (isRemote ? path.replace(/[^/]+/g, ofWord) : path);
  };
  if (isKept(value)) return value;
  return /:\/\/|[={]|^--/.test(value)
    ? value.replace(PART, ofPart)
    : value.replace(/[^\s,][^,]*/g, (item) => ofItem(name, item));
}
