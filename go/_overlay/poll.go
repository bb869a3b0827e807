package poll

import "runtime"

// Numbers of Seedbed's system calls that replace the runtime's network poller.
const (
	simOpen = 1001 + iota
	simWait
	simReset
	simSetDeadline
	simUnblock
)

// simCall makes a poll call. Its ctx is the descriptor plus one, because internal/poll treats zero as no context.
func simCall(trap, ctx uintptr, mode int, durationNs int64) int {
	return int(runtime.SimCall(trap, ctx-1, uintptr(mode), uintptr(durationNs), 0, 0, 0))
}

func sim_runtime_pollOpen(fd uintptr) (uintptr, int)  { return fd + 1, -simCall(simOpen, fd+1, 0, 0) }
func sim_runtime_pollWait(ctx uintptr, mode int) int  { return simCall(simWait, ctx, mode, 0) }
func sim_runtime_pollReset(ctx uintptr, mode int) int { return simCall(simReset, ctx, mode, 0) }
func sim_runtime_pollUnblock(ctx uintptr)             { simCall(simUnblock, ctx, 0, 0) }

func sim_runtime_pollSetDeadline(ctx uintptr, durationNs int64, mode int) {
	simCall(simSetDeadline, ctx, mode, durationNs)
}

// simHandOff yields after a descriptor's lock is released. That lock is unfair, so a looping writer would keep it.
func simHandOff() { runtime.SimHandOff() }

func sim_runtime_pollServerInit()                     {}
func sim_runtime_pollClose(uintptr)                   {}
func sim_runtime_pollWaitCanceled(uintptr, int)       {}
func sim_runtime_isPollServerDescriptor(uintptr) bool { return false }
