package runtime

import "unsafe"

// simStartsLate may leave a new goroutine waiting for the host, as if a busy machine had no processor for it. The host
// decides by the function that has the go statement. As in SimYield, nothing stalls before the first wait.
func simStartsLate(gp *g) bool {
	// The garbage collector can start its workers during the final dump of stacks, when the host allows no draw.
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
	// The goroutine has no frame yet that could keep its waiter from the garbage collector.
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
