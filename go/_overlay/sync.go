package sync

import "runtime"

func simYield() { runtime.SimYield() }
