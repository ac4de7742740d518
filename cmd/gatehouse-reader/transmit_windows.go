package main

import (
	"unsafe"

	"github.com/ElMostafaIdrassi/goscard"
	"golang.org/x/sys/windows"
)

// transmit calls SCardTransmit in the library that loadPCSC has loaded. It returns the answer's length, and the error code.
func transmit(card goscard.SCardHandle, protocol *goscard.SCardIORequest, command, answer []byte) (n int, code uint32) {
	length := uint32(len(answer))
	result, _, _ := windows.NewLazySystemDLL("winscard.dll").NewProc("SCardTransmit").Call( // the result is the error code
		uintptr(card), uintptr(unsafe.Pointer(protocol)), uintptr(unsafe.Pointer(&command[0])), uintptr(len(command)),
		0, uintptr(unsafe.Pointer(&answer[0])), uintptr(unsafe.Pointer(&length)))
	return int(length), uint32(result)
}
