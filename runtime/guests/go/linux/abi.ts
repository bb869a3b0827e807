/**
 * The constants of linux/riscv64. Node's constants are unsuitable, because they belong to the machine that runs
 * Seedbed.
 */

/** Linux error numbers, negated, as a failed system call returns them. */
// biome-ignore format: a table
export const ERRNO = {
  EPERM: -1, ENOENT: -2, ESRCH: -3, EIO: -5, EBADF: -9, ECHILD: -10, EAGAIN: -11, EACCES: -13, EBUSY: -16, EEXIST: -17,
  ENODEV: -19, ENOTDIR: -20, EISDIR: -21, EINVAL: -22, EMFILE: -24, ENOTTY: -25, ENOSPC: -28, ESPIPE: -29,
  EPIPE: -32, ERANGE: -34, ENAMETOOLONG: -36, ENOSYS: -38, ENOTEMPTY: -39, ENOTSOCK: -88, EDESTADDRREQ: -89,
  EMSGSIZE: -90, ENOPROTOOPT: -92, EPROTONOSUPPORT: -93, ENOTSUP: -95, EADDRINUSE: -98, EADDRNOTAVAIL: -99,
  ENETUNREACH: -101, ECONNABORTED: -103, ECONNRESET: -104, EISCONN: -106, ENOTCONN: -107, ETIMEDOUT: -110,
  ECONNREFUSED: -111, EHOSTUNREACH: -113, EINPROGRESS: -115,
} as const;

/** Returns the negated Linux error number for a code such as "ENOENT", taken from a disk or network error. */
export const errnoOf = (code: string): number => ERRNO[code as keyof typeof ERRNO];

// biome-ignore format: a table
export const OPEN = {
  access: 3, writeOnly: 1, readWrite: 2, create: 0o100, exclusive: 0o200, truncate: 0o1000, append: 0o2000,
  nonBlocking: 0o4000, dataSync: 0o10000, direct: 0o40000, directory: 0o200000, sync: 0o4000000,
  temporary: 0o20000000,
} as const;

export const FILE_TYPE = { pipe: 0o10000, device: 0o20000, regular: 0o100000, socket: 0o140000 } as const;
export const FAMILY = { unix: 1, ipv4: 2, ipv6: 10, netlink: 16 } as const;
/** AT_FDCWD: passed instead of a directory's descriptor to mean the working directory. */
export const WORKING_DIRECTORY = -100;

/**
 * System call names, as runs of consecutive numbers keyed by the first. Those from 1000 are Seedbed's, used by
 * go/_overlay.
 */
const NAMES: { readonly [first: number]: string } = {
  0: `io_setup io_destroy io_submit io_cancel io_getevents setxattr lsetxattr fsetxattr getxattr lgetxattr fgetxattr
    listxattr llistxattr flistxattr removexattr lremovexattr fremovexattr getcwd lookup_dcookie eventfd2 epoll_create1
    epoll_ctl epoll_pwait dup dup3 fcntl inotify_init1 inotify_add_watch inotify_rm_watch ioctl ioprio_set ioprio_get
    flock mknodat mkdirat unlinkat symlinkat linkat renameat umount2 mount pivot_root nfsservctl statfs fstatfs
    truncate ftruncate fallocate faccessat chdir fchdir chroot fchmod fchmodat fchownat fchown openat close vhangup
    pipe2 quotactl getdents64 lseek read write readv writev pread64 pwrite64 preadv pwritev sendfile pselect6 ppoll
    signalfd4 vmsplice splice tee readlinkat fstatat fstat sync fsync fdatasync sync_file_range timerfd_create
    timerfd_settime timerfd_gettime utimensat acct capget capset personality exit exit_group waitid set_tid_address
    unshare futex set_robust_list get_robust_list nanosleep getitimer setitimer`,
  112: `clock_settime clock_gettime clock_getres clock_nanosleep syslog ptrace sched_setparam sched_setscheduler
    sched_getscheduler sched_getparam sched_setaffinity sched_getaffinity sched_yield`,
  129: "kill tkill tgkill sigaltstack rt_sigsuspend rt_sigaction rt_sigprocmask",
  140: `setpriority getpriority reboot setregid setgid setreuid setuid setresuid getresuid setresgid getresgid setfsuid
    setfsgid times setpgid getpgid getsid setsid getgroups setgroups uname sethostname setdomainname getrlimit setrlimit
    getrusage umask prctl getcpu gettimeofday settimeofday adjtimex getpid getppid getuid geteuid getgid getegid gettid
    sysinfo`,
  194: `shmget shmctl shmat shmdt socket socketpair bind listen accept connect getsockname getpeername sendto recvfrom
    setsockopt getsockopt shutdown sendmsg recvmsg readahead brk munmap mremap add_key request_key keyctl clone execve
    mmap fadvise64 swapon swapoff mprotect msync mlock munlock mlockall munlockall mincore madvise`,
  241: "perf_event_open accept4 recvmmsg",
  258: "riscv_hwprobe riscv_flush_icache wait4 prlimit64",
  266: `clock_adjtime syncfs setns sendmmsg process_vm_readv process_vm_writev kcmp finit_module sched_setattr
    sched_getattr renameat2 seccomp getrandom memfd_create bpf execveat userfaultfd membarrier mlock2 copy_file_range
    preadv2 pwritev2`,
  291: "statx",
  424: "pidfd_send_signal io_uring_setup io_uring_enter io_uring_register",
  434: "pidfd_open clone3 close_range openat2 pidfd_getfd faccessat2",
  452: "fchmodat2",
  1000: `await pollOpen pollWait pollReset pollSetDeadline pollUnblock completed interleavingRate stall mappingBytes
    signalAction signalReceive tick pause processors stack`,
};

export const CALL_NAMES: ReadonlyMap<number, string> = new Map(
  Object.entries(NAMES).flatMap(([first, names]) => names.split(/\s+/).map((name, i) => [Number(first) + i, name])),
);
