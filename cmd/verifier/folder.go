//go:build js

package main

import (
	"cmp"
	"io"
	"syscall/js"
)

// browserFolder holds a sample's files as the browser's blobs, by name. The browser may keep those on disk.
type browserFolder map[string]any

// Create implements auditor.Folder.
func (f browserFolder) Create(name, mediaType string) (io.WriteCloser, error) {
	return &blobWriter{folder: f, name: name, mediaType: cmp.Or(mediaType, "application/octet-stream")}, nil
}

// blobPart is how much of a file is in the program's memory at a time.
const blobPart = 4 << 20

type blobWriter struct {
	folder          browserFolder
	name, mediaType string
	buffer          []byte
	parts           []any
}

func (w *blobWriter) Write(b []byte) (int, error) {
	if w.buffer = append(w.buffer, b...); len(w.buffer) >= blobPart {
		w.flush()
	}
	return len(b), nil
}

func (w *blobWriter) flush() {
	array := js.Global().Get("Uint8Array").New(len(w.buffer))
	js.CopyBytesToJS(array, w.buffer)
	w.parts, w.buffer = append(w.parts, js.Global().Get("Blob").New([]any{array})), w.buffer[:0]
}

func (w *blobWriter) Close() error {
	w.flush()
	w.folder[w.name] = js.Global().Get("Blob").New(w.parts, map[string]any{"type": w.mediaType})
	return nil
}
