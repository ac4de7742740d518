package auditor

import (
	"archive/tar"
	"bufio"
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"hash"
	"io"
	"strconv"
	"strings"

	"gatehouse/store/audit"
)

// disclosures collects the personal data that a bundle discloses. The values follow their records in the
// bundle, so the bundle is read a second time for the records.
type disclosures struct {
	first  hash.Hash // of the bytes that were verified
	values []disclosedValue
}

// disclosedValue is one line of Outcome.Values.
type disclosedValue struct {
	Seq     int64        `json:"seq"`
	Action  audit.Action `json:"action"`
	Subject string       `json:"subject,omitempty"`
	Field   string       `json:"field"`
	Value   string       `json:"value"`
}

// add is the callback for bundle.Options.Opened. A bundle holds at most 64 MiB of values.
func (d *disclosures) add(seq int64, o audit.Opening) {
	d.values = append(d.values, disclosedValue{Seq: seq, Field: o.Field, Value: o.Value})
}

// encode reads the bundle again, and returns the values as JSON lines.
func (d *disclosures) encode(ctx context.Context, in io.ReadSeeker) ([]byte, error) {
	if _, err := in.Seek(0, io.SeekStart); err != nil {
		return nil, err
	}
	again := sha256.New()
	all := bufio.NewReaderSize(io.TeeReader(in, again), readBuffer)
	if err := d.fillFromRecords(ctx, all); err != nil {
		return nil, err
	}
	if _, err := io.Copy(io.Discard, all); err != nil {
		return nil, err
	}
	if !bytes.Equal(d.first.Sum(nil), again.Sum(nil)) {
		return nil, errors.New("the file changed while it was being read: verify it again")
	}
	var b bytes.Buffer
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false)
	for _, v := range d.values {
		if err := e.Encode(v); err != nil {
			return nil, err
		}
	}
	return b.Bytes(), nil
}

// fillFromRecords copies each value's action and subject from its record. Both are sorted by seq.
func (d *disclosures) fillFromRecords(ctx context.Context, r io.Reader) error {
	left := d.values
	for members := tar.NewReader(r); len(left) > 0; {
		h, err := members.Next()
		if err != nil {
			return fmt.Errorf("record %d: %w", left[0].Seq, err)
		}
		text, ok := strings.CutPrefix(strings.TrimSuffix(h.Name, ".jsonl"), "entries/")
		if !ok {
			continue
		}
		seq, err := strconv.ParseInt(text, 10, 64)
		if err != nil {
			return err
		}
		lines := bufio.NewScanner(members)
		lines.Buffer(nil, audit.MaxLeaf+1)
		for ; len(left) > 0 && lines.Scan(); seq++ {
			if left[0].Seq != seq {
				continue
			}
			l, err := audit.DecodeLeaf(lines.Bytes())
			if err != nil {
				return err
			}
			for ; len(left) > 0 && left[0].Seq == seq; left = left[1:] {
				left[0].Action, left[0].Subject = l.Action, l.SubjectRef
			}
			if err := ctx.Err(); err != nil {
				return err
			}
		}
		if err := lines.Err(); err != nil {
			return err
		}
	}
	return nil
}
