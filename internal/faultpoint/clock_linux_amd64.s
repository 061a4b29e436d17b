//go:build faultpoint

#include "textflag.h"

// shiftedClock has the C calling convention of clock_gettime: DI names the clock, and SI points to the result.
TEXT shiftedClock<>(SB), NOSPLIT|NOFRAME, $0
	MOVQ  ·systemClock(SB), AX
	TESTL DI, DI // CLOCK_REALTIME is 0
	JZ    wall
	JMP   AX

wall:
	PUSHQ SI
	CALL  AX
	POPQ  SI
	MOVQ  ·clockShift(SB), CX
	ADDQ  CX, (SI)
	RET

// func replaceClock() bool
TEXT ·replaceClock(SB), NOSPLIT, $0-1
	MOVQ  runtime·vdsoClockgettimeSym(SB), AX
	TESTQ AX, AX
	SETNE ret+0(FP)
	JZ    done
	MOVQ  AX, ·systemClock(SB)
	LEAQ  shiftedClock<>(SB), AX
	MOVQ  AX, runtime·vdsoClockgettimeSym(SB)

done:
	RET
