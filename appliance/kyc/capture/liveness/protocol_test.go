package liveness

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"gatehouse/appliance/base/problem"
)

func FuzzReadManifest(f *testing.F) {
	frame := []byte("\xff\xd8\xff\xe0")
	entry := fmt.Sprintf(`{"sha256":"%x","at_ms":7}`, sha256.Sum256(frame))
	f.Add([]byte(`{"nonce":"a","step":1,"frames":[`+strings.Repeat(entry+",", MinFrames-1)+entry+`]}`), frame)
	f.Add([]byte(`null`), []byte{})
	f.Fuzz(func(t *testing.T, text, frame []byte) {
		m, err := readManifest(text, slices.Repeat([][]byte{frame}, MinFrames))
		if err != nil && !errors.As(err, new(*problem.Problem)) || err == nil && (len(m.Frames) != MinFrames || m.span() < 0) {
			t.Errorf("%+v, %v", m, err)
		}
	})
}
