package syscall

import (
	"runtime"
	"unsafe"
)

const (
	simMappingBytes = 1009
	// Go's allocator aligns an object to this size if the object's size is a multiple of it.
	simPageBytes = 8192
)

// The memory that backs each mmap, keyed by address, to keep it from the garbage collector. The host fills it.
var simMappings = map[uintptr][]byte{}

// A stack can move while a call blocks, so each entry point forces the targets of its pointer arguments onto the heap.
//
//go:uintptrescapes
func Syscall6(trap, a1, a2, a3, a4, a5, a6 uintptr) (r1, r2 uintptr, err Errno) {
	if trap == SYS_MMAP {
		// Databases map gigabytes for a small file, so the host decides how much of the range is backed by memory.
		length := runtime.SimCall(simMappingBytes, a2, a3, a4, a5, a6, 0)
		if length < 0 {
			return ^uintptr(0), 0, Errno(-length)
		}
		memory := make([]byte, (length+simPageBytes-1)/simPageBytes*simPageBytes)
		a1 = uintptr(unsafe.Pointer(&memory[0]))
		simMappings[a1] = memory
	}
	result := runtime.SimCall(trap, a1, a2, a3, a4, a5, a6)
	if trap == SYS_MMAP && result < 0 || trap == SYS_MUNMAP && result == 0 {
		delete(simMappings, a1)
	}
	if result < 0 {
		return ^uintptr(0), 0, Errno(-result)
	}
	return uintptr(result), 0, 0
}

//go:uintptrescapes
func Syscall(trap, a1, a2, a3 uintptr) (r1, r2 uintptr, err Errno) {
	return Syscall6(trap, a1, a2, a3, 0, 0, 0)
}

//go:uintptrescapes
func RawSyscall(trap, a1, a2, a3 uintptr) (r1, r2 uintptr, err Errno) {
	return Syscall6(trap, a1, a2, a3, 0, 0, 0)
}

//go:uintptrescapes
func RawSyscall6(trap, a1, a2, a3, a4, a5, a6 uintptr) (r1, r2 uintptr, err Errno) {
	return Syscall6(trap, a1, a2, a3, a4, a5, a6)
}

//go:uintptrescapes
func sim_rawSyscallNoError(trap, a1, a2, a3 uintptr) (r1, r2 uintptr) {
	r1, r2, _ = Syscall6(trap, a1, a2, a3, 0, 0, 0)
	return
}

// sim_rawVforkSyscall is variadic, because the original's number of arguments differs between Go releases.
func sim_rawVforkSyscall(uintptr, ...uintptr) (uintptr, Errno) {
	r1, _, err := Syscall6(SYS_CLONE, 0, 0, 0, 0, 0, 0)
	return r1, err
}

func sim_runtime_doAllThreadsSyscall(trap, a1, a2, a3, a4, a5, a6 uintptr) (r1, r2, err uintptr) {
	r1, r2, errno := Syscall6(trap, a1, a2, a3, a4, a5, a6)
	return r1, r2, uintptr(errno)
}

func sim_cgocaller(unsafe.Pointer, ...uintptr) uintptr { return uintptr(ENOTSUP) }
func sim_runtime_BeforeFork()                          {}
func sim_runtime_AfterFork()                           {}
func sim_runtime_AfterForkInChild()                    {}
func sim_runtime_BeforeExec()                          {}
func sim_runtime_AfterExec()                           {}
