/** Reads and checks the TLS flags of a server. */
import { createPrivateKey, X509Certificate } from "node:crypto";
import { shownPath, UsageError } from "../../../runtime/command/errors.ts";
import { MIB, readTextFile } from "../../../runtime/files/text-file.ts";

export type TlsArguments = {
  readonly certFile: string | undefined;
  readonly keyFile: string | undefined;
  readonly trustedCaFile: string | undefined;
  readonly clientCertAuth: boolean;
};

/**
 * A server's TLS configuration, with certificates and key as PEM text. As in etcd, a trusted authority (`ca`) makes
 * client certificates mandatory.
 */
export type Tls = {
  readonly cert: string;
  readonly key: string;
  readonly ca: string | null;
  readonly isClientCertRequired: boolean;
};

/** Reads and validates the files that the TLS flags name. Returns null if no TLS flag is given. Throws UsageError. */
export function readTls({ certFile, keyFile, trustedCaFile, clientCertAuth }: TlsArguments): Tls | null {
  if (certFile === undefined && keyFile === undefined && trustedCaFile === undefined && !clientCertAuth) return null;
  if (certFile === undefined || keyFile === undefined) throw new UsageError("TLS needs --cert-file and --key-file.");
  if (clientCertAuth && trustedCaFile === undefined)
    throw new UsageError("--client-cert-auth needs --trusted-ca-file.");
  const cert = readCertificate("cert-file", certFile);
  const key = readPem("key-file", keyFile, "unencrypted private key", createPrivateKey);
  if (!cert.parsed.checkPrivateKey(key.parsed))
    throw new UsageError(`--key-file: ${shownPath(keyFile)} is not the key of ${shownPath(certFile)}.`);
  const ca = trustedCaFile === undefined ? null : readCertificate("trusted-ca-file", trustedCaFile).text;
  return { cert: cert.text, key: key.text, ca, isClientCertRequired: ca !== null };
}

type Pem<T> = { readonly text: string; readonly parsed: T };

function readCertificate(flag: string, file: string): Pem<X509Certificate> {
  return readPem(flag, file, "certificate", (text) => new X509Certificate(text));
}

function readPem<T>(flag: string, file: string, what: string, parse: (text: string) => T): Pem<T> {
  const text = readTextFile(file, { bytesMax: MIB });
  try {
    return { text, parsed: parse(text) };
  } catch {
    throw new UsageError(`--${flag}: ${shownPath(file)} contains no ${what} in PEM format.`);
  }
}
