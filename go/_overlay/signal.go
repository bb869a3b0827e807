package signal

import "runtime"

const (
	simAction  = 1010
	simReceive = 1011
)

const (
	simDefault = iota
	simNotify
	simIgnore
)

var simIsIgnored [numSig]bool

func simSignal(signal uint32, action uintptr) {
	simIsIgnored[signal] = action == simIgnore
	runtime.SimCall(simAction, uintptr(signal), action, 0, 0, 0, 0)
}

func sim_signal_disable(signal uint32)      { simSignal(signal, simDefault) }
func sim_signal_enable(signal uint32)       { simSignal(signal, simNotify) }
func sim_signal_ignore(signal uint32)       { simSignal(signal, simIgnore) }
func sim_signal_ignored(signal uint32) bool { return simIsIgnored[signal] }
func sim_signal_recv() uint32               { return uint32(runtime.SimCall(simReceive, 0, 0, 0, 0, 0, 0)) }
func sim_signalWaitUntilIdle()              {}
