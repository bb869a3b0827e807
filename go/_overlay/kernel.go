package runtime

//go:wasmimport gojs runtime.simKernel
func simKernel(trap, a1, a2, a3, a4, a5, a6 int64) int64
