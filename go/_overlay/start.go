package runtime

import "unsafe"

// simStartsLate reports whether it delayed a new goroutine's start, as if a busy machine had no CPU for it. The host
// decides based on the function with the go statement. Nothing is delayed before the program first blocks.
func simStartsLate(gp *g) bool {
	// Skip system goroutines: the collector may start workers during the final stack dump, when draws are forbidden.
	if simLateOneIn == 0 || simEvents == 0 || isSystemGoroutine(gp, false) || simBelow(simLateOneIn) != 0 {
		return false
	}
	name := funcname(findfunc(gp.gopc))
	if name == "" {
		return false
	}
	ticket := simKernel(simStall, int64(uintptr(stringStructOf(&name).str)), 1, 0, 0, 0, 0)
	if ticket > simFirstTicket {
		return false
	}
	simEscape = &simWaiter{gp: gp}
	// Keep the waiter reachable through param, because the goroutine has no stack frame yet that refers to it.
	gp.param = unsafe.Pointer(simEscape)
	gp.waitreason = waitReasonIOWait
	casgstatus(gp, _Grunnable, _Gwaiting)
	simKernel(simAwait, simFirstTicket-ticket, int64(uintptr(gp.param)), 0, 0, 0, 0)
	return true
}

// simRelease returns the goroutine of a waiter. After a late start it clears param, which the runtime uses too.
func simRelease(waiter *simWaiter) *g {
	if waiter.gp.param == unsafe.Pointer(waiter) {
		waiter.gp.param = nil
	}
	return waiter.gp
}
