// Before Go 1.21, which has go:wasmimport, an import is declared in assembly.

#include "textflag.h"

TEXT ·simKernel(SB), NOSPLIT, $0
	CallImport
	RET
