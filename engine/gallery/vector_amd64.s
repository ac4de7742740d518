#include "textflag.h"

// BROADCAST fills a register with a 32-bit constant.
#define BROADCAST(bits, x, y) \
	MOVL $bits, AX \
	VMOVD AX, x \
	VPBROADCASTD x, y

// func sumProducts(a, b *float32, n int, sums *[8]float64)
TEXT ·sumProducts(SB), NOSPLIT, $0-32
	MOVQ a+0(FP), SI
	MOVQ b+8(FP), DI
	MOVQ n+16(FP), CX
	MOVQ sums+24(FP), DX
	VXORPD Y0, Y0, Y0
	VXORPD Y1, Y1, Y1
eight:
	VCVTPS2PD (SI), Y2
	VCVTPS2PD 16(SI), Y3
	VCVTPS2PD (DI), Y4
	VCVTPS2PD 16(DI), Y5
	VMULPD Y4, Y2, Y2
	VMULPD Y5, Y3, Y3
	VADDPD Y2, Y0, Y0
	VADDPD Y3, Y1, Y1
	ADDQ $32, SI
	ADDQ $32, DI
	SUBQ $8, CX
	JGT  eight
	VMOVUPD Y0, (DX)
	VMOVUPD Y1, 32(DX)
	VZEROUPPER
	RET

// func maxAbsBits(v *float32, n int) uint32
TEXT ·maxAbsBits(SB), NOSPLIT, $0-20
	MOVQ v+0(FP), SI
	MOVQ n+8(FP), CX
	BROADCAST(0x7fffffff, X2, Y2)
	VPXOR Y0, Y0, Y0
eight:
	VPAND (SI), Y2, Y1
	VPMAXUD Y1, Y0, Y0
	ADDQ $32, SI
	SUBQ $8, CX
	JGT  eight
	VEXTRACTI128 $1, Y0, X1
	VPMAXUD X1, X0, X0
	VPSHUFD $0x4e, X0, X1
	VPMAXUD X1, X0, X0
	VPSHUFD $0xb1, X0, X1
	VPMAXUD X1, X0, X0
	VMOVD X0, AX
	MOVL AX, ret+16(FP)
	VZEROUPPER
	RET

// func encodeVector(code *byte, v *float32, n int, inverse float32, fine, rough *[8]float32)
TEXT ·encodeVector(SB), NOSPLIT, $0-48
	MOVQ code+0(FP), DI
	MOVQ v+8(FP), SI
	MOVQ n+16(FP), CX
	VBROADCASTSS inverse+24(FP), Y8
	BROADCAST(0x43000000, X9, Y9)   // zeroCode
	BROADCAST(0x3f000000, X10, Y10) // 0.5
	BROADCAST(15, X11, Y11)
	BROADCAST(0x40f00000, X12, Y12) // cellCentre
	VXORPS Y0, Y0, Y0
	VXORPS Y1, Y1, Y1
eight:
	VMULPS (SI), Y8, Y2
	VADDPS Y9, Y2, Y2
	VADDPS Y10, Y2, Y3
	VCVTTPS2DQ Y3, Y3      // the codes
	VCVTDQ2PS Y3, Y4
	VSUBPS Y4, Y2, Y2      // the errors against the codes
	VPAND Y11, Y3, Y4
	VCVTDQ2PS Y4, Y4
	VSUBPS Y12, Y4, Y4
	VADDPS Y2, Y4, Y4      // the errors against the sketch
	VMULPS Y2, Y2, Y2
	VMULPS Y4, Y4, Y4
	VADDPS Y2, Y0, Y0
	VADDPS Y4, Y1, Y1
	VEXTRACTI128 $1, Y3, X4
	VPACKUSDW X4, X3, X3
	VPACKUSWB X3, X3, X3
	VMOVQ X3, (DI)
	ADDQ $32, SI
	ADDQ $8, DI
	SUBQ $8, CX
	JGT  eight
	MOVQ fine+32(FP), AX
	VMOVUPS Y0, (AX)
	MOVQ rough+40(FP), AX
	VMOVUPS Y1, (AX)
	VZEROUPPER
	RET

// func prefetch(v *float32, n int)
TEXT ·prefetch(SB), NOSPLIT, $0-16
	MOVQ v+0(FP), SI
	MOVQ n+8(FP), CX
line:
	PREFETCHT0 (SI)
	ADDQ $64, SI
	SUBQ $16, CX
	JGT  line
	RET
