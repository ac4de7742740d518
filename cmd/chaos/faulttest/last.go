package faulttest

import (
	"bytes"
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"time"

	"golang.org/x/sys/unix"

	"gatehouse/cmd/internal/process"
)

// healTime covers one scan for missing pictures. A node scans each minute, and reports the result of its last
// scan (cluster/replica).
const healTime = 75 * time.Second

// finalChecks checks a cluster's galleries, then stops each node and runs 'data check'. Every picture must be
// on every node.
func (t *testCluster) finalChecks(ctx context.Context) {
	t.Tell("the nodes are given %v to heal, and are then checked", healTime)
	if !process.Sleep(ctx, healTime) {
		return
	}
	if t.result.Violations.Count(NotRecovered) == 0 { // otherwise it is reported already
		limit, cancel := context.WithTimeout(ctx, checkTime)
		defer cancel()
		if err := t.onEach(func(n target) error { return t.checkGallery(limit, n) }); err != nil {
			t.found(Trouble, "the galleries of %v", err)
		}
	}
	if err := t.end(); err != nil {
		t.found(Trouble, "%v", err)
	}
	for _, n := range t.nodes {
		if _, err := checkData(ctx, n.Program, n.Name+": ", t.found); err != nil && ctx.Err() == nil {
			t.found(Damage, "%s: %v", n.Name, err)
		}
	}
}

// scanDisks searches the disks for data that must never be stored in plain text: the bank's references for
// persons, its pictures and its keys. It runs after the machines are removed.
func (t *testCluster) scanDisks() error {
	if len(t.report.Rounds) == 0 {
		return nil
	}
	t.result = t.report.Rounds[len(t.report.Rounds)-1] // an interrupted round is not in the report
	secrets := [][]byte{[]byte(t.canary), []byte(t.cluster.Admin), []byte(t.key)}
	var files []string
	for _, n := range t.nodes {
		files = append(files, filepath.Join(n.host.Dir(), "disk.img"), n.LogFile)
	}
	for _, path := range files {
		n, at, err := search(path, secrets)
		if err != nil {
			return err
		}
		t.report.Scanned += n
		if at >= 0 {
			t.found(Plain, "%s has what must not be there, at %d", path, at)
		}
	}
	return nil
}

// chunkSize is how much of a disk is searched at a time.
const chunkSize = 4 << 20

// search scans a file for secrets, skipping holes. at is -1 if nothing is found.
func search(path string, secrets [][]byte) (read, at int64, err error) {
	f, err := os.Open(path)
	if err != nil {
		return 0, -1, err
	}
	defer f.Close()
	longest := 0
	for _, s := range secrets {
		longest = max(longest, len(s))
	}
	buffer := make([]byte, chunkSize+longest)
	for offset := int64(0); ; {
		offset, err = f.Seek(offset, unix.SEEK_DATA)
		if errors.Is(err, unix.ENXIO) { // no more data
			return read, -1, nil
		}
		if err != nil {
			return read, -1, err
		}
		n, err := f.ReadAt(buffer, offset)
		if err != nil && !errors.Is(err, io.EOF) {
			return read, -1, err
		}
		for _, s := range secrets {
			if i := bytes.Index(buffer[:n], s); i >= 0 {
				return read, offset + int64(i), nil
			}
		}
		read += int64(n)
		offset += chunkSize
	}
}
