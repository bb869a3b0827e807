// The files of this folder are added to Go's own packages in a build for the simulation (runtime/guests/go/build/).
// This file connects Go's runtime to the simulated host: system calls, their completions, and seeded yields.

package runtime

import "unsafe"

// GOOS is the value that all other packages see. The runtime's own files are edited to read simGOOS, which is "js".
const GOOS string = "linux"

// Numbers of the system calls that Seedbed adds to those of Linux (runtime/guests/go/linux/abi.ts).
const (
	simAwait     = 1000
	simCompleted = 1006
	simRate      = 1007
	simStall     = 1008
	simTick      = 1012
	simPause     = 1013
	simCPUs      = 1014
	simStack     = 1015
)

const (
	// A system call result at or below this value is a ticket, which means that the call blocks.
	simFirstTicket = -4096
	// Limits yields, because each reads the clock, and the host treats many reads in one event as an endless loop.
	simYieldsPerEventMax = 5000
	// Stack frames to skip to reach the function that locks: Callers, SimYield, simLock and Lock.
	simLockerDepth      = 4
	simOtherLocksRarity = 16
	// Steps counted for a system call or a clock read. A channel operation or a lock counts as one step.
	simCallSteps = 10
	// Extra steps that a goroutine may run to release its locks before it is paused.
	simUnlockSteps = 200
	simStackBytes  = 16384
	simDumpBytes   = 4 << 20
	// The host's request for the stacks of all goroutines, after which it discards the program.
	simDump = -2
	// Numbers of the system calls that send data.
	simWrite, simWritev, simSendto, simSendmsg = 64, 66, 206, 211
	// Numbers of the other system calls that change or sync files.
	simMkdirat, simUnlinkat, simTruncate, simFtruncate, simFallocate, simOpenat = 34, 35, 45, 46, 47, 56
	simPwrite, simPwritev, simFsync, simFdatasync, simMsync, simRenameat2       = 68, 70, 82, 83, 227, 276
)

// A simWaiter is a goroutine blocked in a system call. The host writes the result to the waiter's address.
type simWaiter struct {
	result int64
	gp     *g
}

type simUnlock struct {
	mutex            uintptr
	goroutine, event uint64
}

var (
	// Assigning a waiter to this variable forces it onto the heap, where its address is stable. Stacks can move.
	simEscape *simWaiter
	// Rates of yields, stalls, preemptions and late starts, each as one in N opportunities. Zero means never.
	simYieldOneIn, simStallOneIn, simPreemptOneIn, simLateOneIn uint32

	// The most recent unlocks, indexed by a hash of the mutex's address.
	simUnlocks [61]simUnlock
	// The number of times that the host has resumed Go, and the number of yields since the last time.
	simEvents uint64
	simYields int
	// The random generator's state. It is reset to zero and reseeded in each event, so events draw independently.
	simRandom uint64

	// The values that NumCPU and GOMAXPROCS report.
	simProcessors, simProcessorsMax int

	// Steps left until the next report to the host's loop detection (runtime/guests/go/spinning.ts).
	simStepsLeft int64
	// The number of locks held by all goroutines, and its minimum since the last report to the host.
	simLocks, simLocksMin int64

	// Whether the host wants a stack trace for each send and file change, and the buffers for producing one.
	simIsFollowed bool
	simText       [simStackBytes]byte
	simThread     [unsafe.Sizeof(m{})]byte
)

func init() {
	simIsFollowed = simKernel(simStack, 0, 0, 0, 0, 0, 0) != 0
	simYieldOneIn = uint32(simKernel(simRate, 0, 0, 0, 0, 0, 0))
	simPreemptOneIn = uint32(simKernel(simRate, 2, 0, 0, 0, 0, 0))
	simLateOneIn = uint32(simKernel(simRate, 4, 0, 0, 0, 0, 0))
	simProcessors = int(simKernel(simCPUs, 0, 0, 0, 0, 0, 0))
	simProcessorsMax = int(simKernel(simCPUs, 1, 0, 0, 0, 0, 0))
}

func simLimitProcessors(n int) int {
	previous := simProcessorsMax
	if n > 0 {
		simProcessorsMax = n
	}
	return previous
}

// SimHandOff lets a goroutine that was just woken take a lock, as another processor would.
func SimHandOff() {
	Gosched()
}

// SimCall makes a system call to the host, and parks the goroutine while it blocks. A negative result is an errno.
func SimCall(trap, a1, a2, a3, a4, a5, a6 uintptr) int64 {
	// Avoid pausing here unless far over the limit, because the goroutine may hold the lock of a descriptor.
	if simStepsLeft -= simCallSteps; simStepsLeft < -2*simUnlockSteps {
		simStep(0)
	}
	if simIsFollowed {
		switch trap {
		case simWrite, simWritev, simSendto, simSendmsg, simMkdirat, simUnlinkat, simTruncate, simFtruncate,
			simFallocate, simOpenat, simPwrite, simPwritev, simFsync, simFdatasync, simMsync, simRenameat2:
			simTellStack()
		}
	}
	return simCall(trap, a1, a2, a3, a4, a5, a6)
}

func simCall(trap, a1, a2, a3, a4, a5, a6 uintptr) int64 {
	result := simKernel(int64(trap), int64(a1), int64(a2), int64(a3), int64(a4), int64(a5), int64(a6))
	if result > simFirstTicket {
		return result
	}
	waiter := &simWaiter{gp: getg()}
	simEscape = waiter
	simKernel(simAwait, simFirstTicket-result, int64(uintptr(unsafe.Pointer(waiter))), 0, 0, 0, 0)
	gopark(nil, nil, waitReasonIOWait, 0, 1)
	return waiter.result
}

//go:nosplit
func simStep(steps int64) {
	if simStepsLeft -= steps; simStepsLeft < 0 {
		simReport()
	}
}

//go:nosplit
func simReceive(c *hchan) {
	if c != nil && c.closed != 0 {
		simStep(1)
	}
}

// simReport reports the counted steps to the host, and pauses the goroutine if it is in a loop that never blocks.
// The runtime also calls Gosched where it forbids write barriers, but only after system calls that js does not have.
//
//go:yeswritebarrierrec
func simReport() {
	gp := getg()
	if !simMayPark(gp) || simLocks > simLocksMin && simStepsLeft > -simUnlockSteps {
		return
	}
	simLocksMin = simLocks
	result := simKernel(simTick, int64(gp.startpc), 0, 0, 0, 0, 0)
	if simStepsLeft = result; result > 0 {
		return
	}
	simStepsLeft = simUnlockSteps
	var stack []byte
	var address uintptr
	if result < 0 {
		stack = make([]byte, simStackBytes)
		stack = stack[:Stack(stack, false)]
		address = uintptr(unsafe.Pointer(&stack[0]))
	}
	simCall(simPause, gp.startpc, address, uintptr(len(stack)), 0, 0, 0)
	KeepAlive(stack)
}

// simEvent replaces eventHandler, which runs when the host resumes Go. It returns false for the runtime's own timeout.
func simEvent() bool {
	simEvents, simYields, simRandom = simEvents+1, 0, 0
	address := simKernel(simCompleted, 0, 0, 0, 0, 0, 0)
	if address == simDump {
		stacks := make([]byte, simDumpBytes)
		length := Stack(stacks, true)
		simKernel(simStack, int64(uintptr(unsafe.Pointer(&stacks[0]))), int64(length), 0, 0, 0, 0)
	}
	if address < 0 {
		// Nothing can wake the program. With this goroutine blocked too, the runtime reports the deadlock.
		block()
	}
	if address > 0 {
		goready(simRelease((*simWaiter)(unsafe.Pointer(uintptr(address)))), 1)
		return true
	}
	// Only syscall/js sets an event handler. The handler returns a bool from Go 1.21 on, and nothing before.
	switch handler := any(eventHandler).(type) {
	case func() bool:
		return handler != nil && handler()
	case func():
		if handler != nil {
			handler()
		}
	}
	return false
}

//go:nosplit
func simBelow(bound uint32) uint32 {
	if simRandom == 0 {
		simRandom = uint64(simKernel(simRate, 3, 0, 0, 0, 0, 0))
		// Read the stall rate again in each event, because the host adapts it to the program's load.
		simStallOneIn = uint32(simKernel(simRate, 1, 0, 0, 0, 0, 0))
	}
	simRandom = simRandom*6364136223846793005 + 1442695040888963407
	return uint32((simRandom >> 32) * uint64(bound) >> 32)
}

//go:nosplit
func simMayPark(gp *g) bool {
	return gp == gp.m.curg && gp.m.locks == 0 && gp.m.mallocing == 0 && gp.m.preemptoff == ""
}

//go:nosplit
func simMayYield(gp *g) bool {
	return simYields < simYieldsPerEventMax && simMayPark(gp)
}

// SimYield is called before a lock and after an unlock, and may interrupt the goroutine. A yield lets only runnable
// goroutines overtake it. A stall lets virtual time pass, so I/O and timers can overtake it too.
func SimYield(mutex uintptr, isUnlock bool) {
	if isUnlock {
		if simLocks--; simLocks < simLocksMin {
			simLocksMin = simLocks
		}
	} else {
		simStep(1)
		simLocks++
	}
	gp := getg()
	if simYieldOneIn == 0 || !simMayYield(gp) {
		return
	}
	// Stall most often where a goroutine relocks a mutex that it just unlocked, since it may act on a stale check.
	slot, mark := &simUnlocks[mutex/8%uintptr(len(simUnlocks))], simUnlock{mutex, uint64(gp.goid), simEvents}
	rarity := uint32(simOtherLocksRarity)
	if isUnlock {
		*slot = mark
	} else if *slot == mark {
		rarity = 1
	}
	if simBelow(simYieldOneIn) == 0 {
		simYields++
		Gosched()
	}
	// Never stall before the program first blocks, or the host could not detect an exit right at the start.
	if simStallOneIn != 0 && simEvents > 0 && simBelow(simStallOneIn*rarity) == 0 {
		// Pass the host the name of the function that locks. The name is NUL-terminated in the symbol table.
		var caller [1]uintptr
		Callers(simLockerDepth, caller[:])
		if name := funcname(findfunc(caller[0])); name != "" {
			// Refund this call's steps. A host with per-module stall budgets declines most of these calls.
			if simLateOneIn != 0 {
				simStepsLeft += simCallSteps
			}
			SimCall(simStall, uintptr(stringStructOf(&name).str), 0, 0, 0, 0, 0)
		}
	}
}

// With the option preempt, the compiler calls simPreempt before each stack check. It may make that check yield.
//
//go:nosplit
//go:linkname simPreempt
func simPreempt() {
	gp := getg()
	if simPreemptOneIn != 0 && simMayYield(gp) && gp.stackguard0 < stackPoisonMin && simBelow(simPreemptOneIn) == 0 {
		simYields++
		gp.stackguard0 = stackPreempt
	}
}

// simTellStack passes this goroutine's stack trace to the host without affecting the program: it allocates nothing, and
// cannot grow the stack. A traceback changes the caches and the random state of the thread, so those are restored.
//
//go:nosplit
func simTellStack() {
	systemstack(simPrintStack)
}

func simPrintStack() {
	g0 := getg()
	memmove(unsafe.Pointer(&simThread), unsafe.Pointer(g0.m), unsafe.Sizeof(m{}))
	g0.m.traceback = 1
	g0.writebuf = simText[:0]
	// The switch to the system stack has saved the goroutine's registers.
	traceback(^uintptr(0), ^uintptr(0), 0, g0.m.curg)
	length := len(g0.writebuf)
	g0.writebuf = nil
	memmove(unsafe.Pointer(g0.m), unsafe.Pointer(&simThread), unsafe.Sizeof(m{}))
	simKernel(simStack, int64(uintptr(unsafe.Pointer(&simText))), int64(length), 0, 0, 0, 0)
}
