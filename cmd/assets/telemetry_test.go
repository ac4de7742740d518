package main

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

// A library with a telemetry client is refused by name, and nothing is written.
func TestTelemetry(t *testing.T) {
	for _, c := range []struct {
		file    string
		refused bool
	}{
		{"\x7fELF\x02\x01 https://collector.invalid/OneCollector/1.0/ \x00", true},
		{"\x7fELF\x02\x01 N9Microsoft12Applications6Events7ILoggerE\x00", true},
		{"\x7fELF\x02\x01 N11onnxruntime9TelemetryE\x00", false}, // the hook, without a client behind it
		{"a page about OneCollector", false},
	} {
		s := newSiteOf(t, c.file)
		err := s.run()
		assert.Equal(t, c.refused, errors.Is(err, errTelemetry), "%q: whether the error is errTelemetry: %v", c.file, err)
		assert.Equal(t, c.refused, err != nil, "%q: whether run fails: %v", c.file, err)
		if c.refused && !strings.Contains(err.Error(), "pkg 1: pkg/model.bin: ") {
			t.Errorf("it does not say which file: %v", err)
		}
		if _, err := os.Stat(filepath.Join(s.root, "out")); (err != nil) != c.refused {
			t.Errorf("%q: the outputs: %v", c.file, err)
		}
	}
}
