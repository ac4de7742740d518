package capture

import (
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"fmt"
	"slices"
	"strconv"
	"sync"

	ui "gatehouse/ui/capture"
)

// modelPartBytes takes under 3 s at 400 kbit/s. No more of a download is lost when the customer goes on to the next page, and no
// more of it stands before the answer to another request.
const modelPartBytes = 128 << 10

// modelFile is a model that the page runs. Without a model, it has no name.
type modelFile struct {
	name  string
	parts []func() ui.Asset
}

func newModelFile(prefix string, model []byte) *modelFile {
	if len(model) == 0 {
		return &modelFile{}
	}
	sum := sha256.Sum256(model)
	m := &modelFile{name: fmt.Sprintf("%s-%x.onnx", prefix, sum[:6])}
	for part := range slices.Chunk(model, modelPartBytes) {
		m.parts = append(m.parts, compressOnce(part))
	}
	return m
}

func compressOnce(content []byte) func() ui.Asset {
	return sync.OnceValue(func() ui.Asset {
		var packed bytes.Buffer
		w := gzip.NewWriter(&packed)
		_, _ = w.Write(content) // a bytes.Buffer does not fail
		_ = w.Close()
		return ui.Asset{Type: "application/octet-stream", Bytes: content, Gzip: packed.Bytes()}
	})
}

func (h *Handler) modelPath(m *modelFile) string {
	if m.name == "" {
		return ""
	}
	return h.root + "/assets/" + m.name
}

// sendModel sends the part of a model that the query names.
func (v *visit) sendModel(m *modelFile) error {
	if v.r.PathValue("name") != m.name {
		return errNoRoute
	}
	part, err := strconv.Atoi(v.r.URL.Query().Get("part"))
	if err != nil || part < 0 || part >= len(m.parts) {
		return errNoRoute
	}
	v.w.Header().Set("Gatehouse-Parts", strconv.Itoa(len(m.parts)))
	v.sendImmutable(m.parts[part]())
	return nil
}
