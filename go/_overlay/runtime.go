// The files of this folder are added to Go's own packages in a build for the simulation (runtime/guests/go/build/).
// This one connects the runtime to the host: system calls, their completions, and the seeded yields.

package runtime

import "unsafe"

// GOOS is what every other package reads. The runtime's own files read simGOOS, which is "js".
const GOOS string = "linux"

// The host's calls besides those of Linux.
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
	// A result of at most this value is a ticket: the call blocks.
	simFirstTicket = -4096
	// Each yield reads the clock, and the host takes many readings in one event for an endless loop.
	simYieldsPerEventMax = 5000
	// The frames of Callers, SimYield, simLock and Lock.
	simLockerDepth      = 4
	simOtherLocksRarity = 16
	// What a system call or a reading of the clock counts. A channel operation or a lock is one step.
	simCallSteps = 10
	// How many steps a goroutine may go on to release its locks before it pauses.
	simUnlockSteps = 200
	simStackBytes  = 16384
	simDumpBytes   = 4 << 20
	// The host asks for the stacks of all goroutines, and then discards the program.
	simDump = -2
	// The calls that send.
	simWrite, simWritev, simSendto, simSendmsg = 64, 66, 206, 211
	// The other calls that change or sync files.
	simMkdirat, simUnlinkat, simTruncate, simFtruncate, simFallocate, simOpenat = 34, 35, 45, 46, 47, 56
	simPwrite, simPwritev, simFsync, simFdatasync, simMsync, simRenameat2       = 68, 70, 82, 83, 227, 276
)

// The host stores the result at the waiter's address.
type simWaiter struct {
	result int64
	gp     *g
}

type simUnlock struct {
	mutex            uintptr
	goroutine, event uint64
}

var (
	// A waiter must be on the heap, because stacks move.
	simEscape *simWaiter
	// One in how many chances is taken. Zero is never.
	simYieldOneIn, simStallOneIn, simPreemptOneIn, simLateOneIn uint32

	// The latest unlocks, by a hash of the mutex.
	simUnlocks [61]simUnlock
	// How often the host has resumed Go, and the yields since then.
	simEvents uint64
	simYields int
	// Zero until the first draw of an event, so that the draws of one event do not depend on earlier ones.
	simRandom uint64

	// What NumCPU and GOMAXPROCS report. Zero in repros of 0.4.0, which see the one processor that there is.
	simProcessors, simProcessorsMax int

	// The steps until the host hears of them (runtime/guests/go/spinning.ts).
	simStepsLeft int64
	// Locks minus unlocks of all goroutines, and its least value since the last tick.
	simLocks, simLocksMin int64

	// Whether the host wants the stacks of sends and file changes (runtime/guests/go/stacks.ts), and the memory for that.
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
	if simProcessors != 0 {
		Gosched()
	}
}

// SimCall makes a call of the host, and parks the goroutine while it blocks. An error is a negative result.
func SimCall(trap, a1, a2, a3, a4, a5, a6 uintptr) int64 {
	// The goroutine may hold the lock of a descriptor, so it rather pauses at its next other step.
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

// simReport tells the host of the steps, and pauses the goroutine if it is in a loop that never waits.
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

// simEvent takes the place of eventHandler when the host resumes Go. It returns false for the runtime's own timeout.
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
	// Only syscall/js sets a handler. It has a result from Go 1.21 on.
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
		// The host adapts this rate to the program.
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

// SimYield is called before a lock and after an unlock. Gosched lets only runnable goroutines overtake this one, and a
// stall also lets I/O and timers do so.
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
	// A goroutine that locks again what it has just unlocked may act on a stale check. Most stalls go there.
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
	// The host recognizes a program that exits as soon as it has started, so nothing stalls before the first wait.
	if simStallOneIn != 0 && simEvents > 0 && simBelow(simStallOneIn*rarity) == 0 {
		// The host decides by the name of the function that locks, which ends with NUL in the symbol table.
		var caller [1]uintptr
		Callers(simLockerDepth, caller[:])
		if name := funcname(findfunc(caller[0])); name != "" {
			// A host that spreads stalls declines most of these calls, so they must not count as the program's steps.
			if simLateOneIn != 0 {
				simStepsLeft += simCallSteps
			}
			SimCall(simStall, uintptr(stringStructOf(&name).str), 0, 0, 0, 0, 0)
		}
	}
}

// With the option preempt, the compiler calls this before a function checks its stack. That check then yields.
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

// simTellStack gives the host the stack of this goroutine, and leaves no trace in the program: it allocates nothing, and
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
