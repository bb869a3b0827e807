// Declares the import in assembly, for versions before Go 1.21, which lack the wasmimport directive.

#include "textflag.h"

TEXT ·simKernel(SB), NOSPLIT, $0
	CallImport
	RET
