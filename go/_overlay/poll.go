package poll

import "runtime"

// The host does the work of the runtime's network poller.
const (
	simOpen = 1001 + iota
	simWait
	simReset
	simSetDeadline
	simUnblock
)

// A context is the descriptor plus one, because zero means that there is none.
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

// The lock of a descriptor is not fair: without this, a goroutine that writes in a loop would take it again every time.
func simHandOff() { runtime.SimHandOff() }

func sim_runtime_pollServerInit()                     {}
func sim_runtime_pollClose(uintptr)                   {}
func sim_runtime_pollWaitCanceled(uintptr, int)       {}
func sim_runtime_isPollServerDescriptor(uintptr) bool { return false }
