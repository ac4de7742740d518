//go:build embed

package assets

import (
	"embed"
	"os"
	"unsafe"

	"golang.org/x/sys/unix"
)

// The largest files have variables of their own, because reading from an embed.FS copies.
var (
	//go:embed built/default.pack
	defaultPack []byte
	//go:embed built/libonnxruntime.so.zst
	libonnxruntime []byte

	//go:embed built/libstdc++.so.6.zst built/libgcc_s.so.1
	//go:embed built/libde265.so.0.zst built/libdav1d.so.7.zst built/libopenjp2.so.7.zst built/libpdfium.so.zst
	//go:embed built/OCRB.otf built/fonts/*.zst built/spellers/*.onnx built/samples/obama.jpg built/samples/obama2.jpg
	//go:embed built/THIRD_PARTY.txt.zst built/cuda.json built/sums.json built/assets.lock
	others embed.FS
)

func read(name string) ([]byte, error) {
	switch name {
	case "default.pack":
		return defaultPack, nil
	case "libonnxruntime.so.zst":
		return libonnxruntime, nil
	}
	return others.ReadFile("built/" + name)
}

// Release lets the system unmap the largest embedded files, which are needed only while they are loaded. They stay valid: the
// next use reads them from the program's file again.
func Release() {
	page := os.Getpagesize()
	for _, b := range [][]byte{defaultPack, libonnxruntime} {
		b = b[min(len(b), int(-uintptr(unsafe.Pointer(unsafe.SliceData(b)))%uintptr(page))):]
		_ = unix.Madvise(b[:len(b)/page*page], unix.MADV_DONTNEED) // only an optimisation
	}
}
