package main

import (
	"github.com/ElMostafaIdrassi/goscard"
	"github.com/ebitengine/purego"
)

// transmit calls SCardTransmit in the library that loadPCSC has loaded. It returns the answer's length, and the error code.
func transmit(card goscard.SCardHandle, protocol *goscard.SCardIORequest, command, answer []byte) (n int, code uint32) {
	var call func(card goscard.SCardHandle, sent *goscard.SCardIORequest, command *byte, size uint, received uintptr, answer *byte, length *uint) uint32
	purego.RegisterLibFunc(&call, purego.RTLD_DEFAULT, "SCardTransmit")

	length := uint(len(answer)) // a DWORD is an unsigned long here
	code = call(card, protocol, &command[0], uint(len(command)), 0, &answer[0], &length)
	return int(length), code
}
