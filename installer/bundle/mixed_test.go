package bundle_test

import (
	"archive/tar"
	"bytes"
	"errors"
	"io"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"gatehouse/installer/bundle"
)

type member struct {
	header *tar.Header
	bytes  []byte
}

func unpack(t *testing.T, b []byte) (all []member) {
	t.Helper()
	for r := tar.NewReader(bytes.NewReader(b)); ; {
		h, err := r.Next()
		if errors.Is(err, io.EOF) {
			return all
		}
		content, unread := io.ReadAll(r)
		if err := errors.Join(err, unread); err != nil {
			t.Fatal(err)
		}
		all = append(all, member{h, content})
	}
}

func pack(t *testing.T, all ...member) []byte {
	t.Helper()
	var b bytes.Buffer
	w := tar.NewWriter(&b)
	for _, m := range all {
		h := *m.header
		h.Size = int64(len(m.bytes))
		err := w.WriteHeader(&h)
		_, unwritten := w.Write(m.bytes)
		if err := errors.Join(err, unwritten); err != nil {
			t.Fatal(err)
		}
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	return b.Bytes()
}

// A well-formed archive is refused if it mixes two signed releases, or has more or fewer files than were signed.
func TestRepackedBundlesAreRefused(t *testing.T) {
	anna := newKey(t, "anna.example")
	trusted := keys(t, 1, anna)
	var unsigned, signed bytes.Buffer
	program := strings.ToUpper(content["gatehouse"])
	if err := bundle.Write(&unsigned, "1.2.2",
		[]bundle.Source{{Name: "gatehouse", Bytes: int64(len(program)), From: strings.NewReader(program)}, source("NOTICE")}); err != nil {
		t.Fatal(err)
	}
	if _, err := bundle.Sign(&signed, bytes.NewReader(unsigned.Bytes()), int64(unsigned.Len()), anna); err != nil {
		t.Fatal(err)
	}
	older, now := unpack(t, signed.Bytes()), unpack(t, made(t, anna))
	for _, whole := range [][]member{older, now} {
		if _, err := open(pack(t, whole...), trusted); err != nil {
			t.Fatalf("repacked without a change: %v", err)
		}
	}
	extra := member{new(tar.Header), []byte("unsigned")}
	*extra.header = *now[1].header
	extra.header.Name = "extra"
	text := func(m member) []byte { return m.bytes[:bytes.Index(m.bytes, []byte("\n\n"))] }
	borrowed := member{now[0].header, bytes.Replace(older[0].bytes, text(older[0]), text(now[0]), 1)}
	for name, members := range map[string][]member{
		"the files of an older release":     {now[0], older[1], older[2]},
		"the manifest of an older release":  {older[0], now[1], now[2]},
		"the signature of an older release": {borrowed, now[1], now[2]},
		"an unsigned file at the end":       {now[0], now[1], now[2], extra},
		"an unsigned file in between":       {now[0], extra, now[1], now[2]},
		"a second file of the same name":    {now[0], now[1], now[2], older[1]},
		"a file less":                       {now[0], now[1]},
	} {
		_, err := open(pack(t, members...), trusted)
		assert.ErrorIs(t, err, bundle.ErrChanged, name)
	}
}
