#include "textflag.h"

// func dotEachAVX2(a, all *int8, n int, places, out *int32, count int)
//
// n is a multiple of 32 above 0, count is above 0, and no number is -128. VPMADDUBSW multiplies numbers without a sign by
// those with one, so the sign of a goes to the other vector; two products fit into a word. What lies two kilobytes further is
// asked for meanwhile: most often the places follow each other.
TEXT ·dotEachAVX2(SB), NOSPLIT, $0-48
	MOVQ     a+0(FP), R8
	MOVQ     all+8(FP), R9
	MOVQ     n+16(FP), R10
	MOVQ     places+24(FP), R11
	MOVQ     out+32(FP), DI
	MOVQ     count+40(FP), CX
	VPCMPEQW Y6, Y6, Y6
	VPSRLW   $15, Y6, Y6    // a word of 1 in each place

vector:
	MOVLQSX (R11), SI
	IMULQ   R10, SI
	ADDQ    R9, SI
	MOVQ    R8, BX
	MOVQ    R10, DX
	VPXOR   Y0, Y0, Y0
	SUBQ    $64, DX
	JL      half

loop:
	PREFETCHT0 2048(SI)
	VPABSB     (BX), Y1
	VPABSB     32(BX), Y3
	VMOVDQU    (SI), Y2
	VMOVDQU    32(SI), Y4
	VPSIGNB    (BX), Y2, Y2
	VPSIGNB    32(BX), Y4, Y4
	VPMADDUBSW Y2, Y1, Y2
	VPMADDUBSW Y4, Y3, Y4
	VPMADDWD   Y6, Y2, Y2
	VPMADDWD   Y6, Y4, Y4
	VPADDD     Y2, Y0, Y0
	VPADDD     Y4, Y0, Y0
	ADDQ       $64, SI
	ADDQ       $64, BX
	SUBQ       $64, DX
	JGE        loop

half:
	CMPQ       DX, $-32
	JNE        sum
	VPABSB     (BX), Y1
	VMOVDQU    (SI), Y2
	VPSIGNB    (BX), Y2, Y2
	VPMADDUBSW Y2, Y1, Y2
	VPMADDWD   Y6, Y2, Y2
	VPADDD     Y2, Y0, Y0

sum:
	VEXTRACTI128 $1, Y0, X1
	VPADDD       X1, X0, X0
	VPSHUFD      $0x4E, X0, X1
	VPADDD       X1, X0, X0
	VPSHUFD      $0xB1, X0, X1
	VPADDD       X1, X0, X0
	VMOVD        X0, (DI)
	ADDQ         $4, R11
	ADDQ         $4, DI
	DECQ         CX
	JNZ          vector
	VZEROUPPER
	RET

// func dotAVX2(a, b *float32, n int) float32
//
// n is a multiple of 16 above 0. Two sums of eight lanes each, so that none waits for the one before.
TEXT ·dotAVX2(SB), NOSPLIT, $0-28
	MOVQ   a+0(FP), SI
	MOVQ   b+8(FP), DI
	MOVQ   n+16(FP), CX
	VXORPS Y0, Y0, Y0
	VXORPS Y1, Y1, Y1

loop:
	VMOVUPS     (SI), Y2
	VMOVUPS     32(SI), Y3
	VFMADD231PS (DI), Y2, Y0
	VFMADD231PS 32(DI), Y3, Y1
	ADDQ        $64, SI
	ADDQ        $64, DI
	SUBQ        $16, CX
	JNZ         loop

	VADDPS       Y1, Y0, Y0
	VEXTRACTF128 $1, Y0, X1
	VADDPS       X1, X0, X0
	VHADDPS      X0, X0, X0
	VHADDPS      X0, X0, X0
	VZEROUPPER
	MOVSS        X0, ret+24(FP)
	RET

// func addScaledAVX2(sum, v *float32, n int, factor float32)
//
// n is a multiple of 8 above 0.
TEXT ·addScaledAVX2(SB), NOSPLIT, $0-28
	MOVQ         sum+0(FP), DI
	MOVQ         v+8(FP), SI
	MOVQ         n+16(FP), CX
	VBROADCASTSS factor+24(FP), Y0

loop:
	VMULPS  (SI), Y0, Y1
	VADDPS  (DI), Y1, Y1
	VMOVUPS Y1, (DI)
	ADDQ    $32, SI
	ADDQ    $32, DI
	SUBQ    $8, CX
	JNZ     loop
	VZEROUPPER
	RET
