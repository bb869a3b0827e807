/** The constants of Linux on x86-64, which guests see on every platform. The tables list them in Node's order. */
import * as fs from "node:fs";
import * as os from "node:os";
import { current } from "../../guards/kit.ts";
import type { Internal, Internals } from "../internals.ts";

const ERRNO = table(`E2BIG=7 EACCES=13 EADDRINUSE=98 EADDRNOTAVAIL=99 EAFNOSUPPORT=97 EAGAIN=11 EALREADY=114 EBADF=9
  EBADMSG=74 EBUSY=16 ECANCELED=125 ECHILD=10 ECONNABORTED=103 ECONNREFUSED=111 ECONNRESET=104 EDEADLK=35
  EDESTADDRREQ=89 EDOM=33 EDQUOT=122 EEXIST=17 EFAULT=14 EFBIG=27 EHOSTUNREACH=113 EIDRM=43 EILSEQ=84 EINPROGRESS=115
  EINTR=4 EINVAL=22 EIO=5 EISCONN=106 EISDIR=21 ELOOP=40 EMFILE=24 EMLINK=31 EMSGSIZE=90 EMULTIHOP=72 ENAMETOOLONG=36
  ENETDOWN=100 ENETRESET=102 ENETUNREACH=101 ENFILE=23 ENOBUFS=105 ENODATA=61 ENODEV=19 ENOENT=2 ENOEXEC=8 ENOLCK=37
  ENOLINK=67 ENOMEM=12 ENOMSG=42 ENOPROTOOPT=92 ENOSPC=28 ENOSR=63 ENOSTR=60 ENOSYS=38 ENOTCONN=107 ENOTDIR=20
  ENOTEMPTY=39 ENOTSOCK=88 ENOTSUP=95 ENOTTY=25 ENXIO=6 EOPNOTSUPP=95 EOVERFLOW=75 EPERM=1 EPIPE=32 EPROTO=71
  EPROTONOSUPPORT=93 EPROTOTYPE=91 ERANGE=34 EROFS=30 ESPIPE=29 ESRCH=3 ESTALE=116 ETIME=62 ETIMEDOUT=110 ETXTBSY=26
  EWOULDBLOCK=11 EXDEV=18`);
/** Error numbers that libuv defines, but that are missing from Node's `os.constants.errno`. */
const UV_ERRNO = table("ENONET=64 ESHUTDOWN=108 EHOSTDOWN=112 EREMOTEIO=121 ESOCKTNOSUPPORT=94 EUNATCH=49 EFTYPE=4028");
const SIGNALS = table(`SIGHUP=1 SIGINT=2 SIGQUIT=3 SIGILL=4 SIGTRAP=5 SIGABRT=6 SIGIOT=6 SIGBUS=7 SIGFPE=8 SIGKILL=9
  SIGUSR1=10 SIGSEGV=11 SIGUSR2=12 SIGPIPE=13 SIGALRM=14 SIGTERM=15 SIGCHLD=17 SIGSTKFLT=16 SIGCONT=18 SIGSTOP=19
  SIGTSTP=20 SIGTTIN=21 SIGTTOU=22 SIGURG=23 SIGXCPU=24 SIGXFSZ=25 SIGVTALRM=26 SIGPROF=27 SIGWINCH=28 SIGIO=29
  SIGPOLL=29 SIGPWR=30 SIGSYS=31`);
const DLOPEN = table(`RTLD_LAZY=1 RTLD_NOW=2 RTLD_GLOBAL=256 RTLD_LOCAL=0 RTLD_DEEPBIND=8`);
const FILES = table(`S_IFMT=61440 S_IFREG=32768 S_IFDIR=16384 S_IFCHR=8192 S_IFBLK=24576 S_IFIFO=4096 S_IFLNK=40960
  S_IFSOCK=49152 O_CREAT=64 O_EXCL=128 UV_FS_O_FILEMAP=0 O_NOCTTY=256 O_TRUNC=512 O_APPEND=1024 O_DIRECTORY=65536
  O_NOATIME=262144 O_NOFOLLOW=131072 O_SYNC=1052672 O_DSYNC=4096 O_DIRECT=16384 O_NONBLOCK=2048 S_IRWXU=448 S_IRUSR=256
  S_IWUSR=128 S_IXUSR=64 S_IRWXG=56 S_IRGRP=32 S_IWGRP=16 S_IXGRP=8 S_IRWXO=7 S_IROTH=4 S_IWOTH=2 S_IXOTH=1`);

function table(text: string): Internal {
  return bare(text.split(/\s+/).map((pair) => [pair.split("=")[0]!, Number(pair.split("=")[1])]));
}

function bare(entries: readonly [string, unknown][]): Internal {
  return Object.setPrototypeOf(Object.fromEntries(entries), null);
}

/** `fs.constants` with Linux's values. It omits O_SYMLINK, which only macOS has. */
export const constants = bare(
  Object.entries(fs.constants).flatMap((entry) =>
    entry[0] in FILES || entry[0] === "O_SYMLINK" ? Object.entries(FILES) : [entry],
  ),
) as typeof fs.constants;

export const osConstants = bare(
  Object.entries({ ...os.constants, dlopen: DLOPEN, errno: ERRNO, signals: Object.freeze(SIGNALS) }),
) as typeof os.constants;

// Make the constants read-only, as in Node, so that no guest can change them for other guests.
for (const each of [constants, ERRNO, DLOPEN])
  for (const name in each) Object.defineProperty(each, name, { writable: false, configurable: false });

type Bindings = { readonly constants: Internal; readonly uv: Internal };
let bindings: Bindings | undefined;

/**
 * Returns the bindings `constants` and `uv` with Linux's values. Node's library reads its constants and error numbers
 * there.
 */
export function linuxBindings({ internalBinding }: Internals): Bindings {
  bindings ??= {
    constants: { ...internalBinding("constants"), fs: constants, os: osConstants },
    uv: linuxErrors(internalBinding("uv")),
  };
  return bindings;
}

function linuxErrors(uv: Internal): Internal {
  const real: Map<number, [code: string, reason: string]> = uv["getErrorMap"]();
  const linux = new Map(
    [...real].map(([number, error]) => [-(ERRNO[error[0]] ?? UV_ERRNO[error[0]] ?? -number), error]),
  );
  // Node's error module, shared by guests and Seedbed, looks up error names in `errmap`. Give guests the Linux table.
  Object.defineProperty(uv, "errmap", { configurable: true, enumerable: false, get: () => (current() ? linux : real) });
  const describe = (part: number) => (number: number) => linux.get(number)?.[part] ?? `Unknown system error ${number}`;
  return {
    ...uv,
    ...Object.fromEntries([...linux].map(([number, [code]]) => [`UV_${code}`, number])),
    ...("getErrorMessage" in uv ? { getErrorMessage: describe(1) } : {}),
    errname: describe(0),
    getErrorMap: () => new Map([...linux].map(([number, error]) => [number, [...error]])),
  };
}
