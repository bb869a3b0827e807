package unix

import "syscall"

func sim_fcntl(fd, command, argument int32) (int32, int32) {
	result, _, errno := syscall.Syscall(syscall.SYS_FCNTL, uintptr(fd), uintptr(command), uintptr(argument))
	return int32(result), int32(errno)
}

func sim_vgetrandom([]byte, uint32) (count int, isSupported bool) { return 0, false }
