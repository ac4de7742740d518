package liveness

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"gatehouse/appliance/base/problem"
)

func FuzzReadManifest(f *testing.F) {
	frame := []byte("\xff\xd8\xff\xe0")
	entry := fmt.Sprintf(`{"sha256":"%x","at_ms":7}`, sha256.Sum256(frame))
	f.Add([]byte(`{"nonce":"a","step":1,"frames":[`+strings.Repeat(entry+",", MinFrames-1)+entry+`]}`), frame)
	f.Add([]byte(`null`), []byte{})
	f.Fuzz(func(t *testing.T, text, frame []byte) {
		m, err := readManifest(text, slices.Repeat([][]byte{frame}, MinFrames))
		if err != nil {
			assert.ErrorAs(t, err, new(*problem.Problem))
		}
		if err == nil {
			assert.Len(t, m.Frames, MinFrames, "Frames")
			assert.GreaterOrEqual(t, m.span(), time.Duration(0), "span")
		}
	})
}
