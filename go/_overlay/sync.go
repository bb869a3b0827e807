package sync

import (
	"runtime"
	"unsafe"
)

func (m *Mutex) simLock()      { runtime.SimYield(uintptr(unsafe.Pointer(m)), false) }
func (m *Mutex) simUnlock()    { runtime.SimYield(uintptr(unsafe.Pointer(m)), true) }
func (rw *RWMutex) simLock()   { runtime.SimYield(uintptr(unsafe.Pointer(rw)), false) }
func (rw *RWMutex) simUnlock() { runtime.SimYield(uintptr(unsafe.Pointer(rw)), true) }
