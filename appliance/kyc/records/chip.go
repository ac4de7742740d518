package records

import (
	"archive/zip"
	"bytes"
	"io"
	"maps"
	"slices"
	"strings"

	"gatehouse/appliance/base/problem"
	"gatehouse/engine/chip"
)

// ChipMediaType is the media type of stored chip data.
const ChipMediaType = "application/zip"

const chipFileSuffix = ".bin"

// What a node has seen in its own reading has a folder of its own, which no upload can name, and which chip.ReadDir ignores.
const (
	proofFile        = "reading/proof"
	cardSecurityFile = "reading/CardSecurity.bin"
)

// PackChip returns the files of a chip as one ZIP archive, which unpacks to a directory that chip.ReadDir reads.
// The same files always give the same bytes, so that a repeated upload is recognised.
func PackChip(f *chip.Files) ([]byte, error) {
	all := map[string][]byte{}
	for name, data := range f.Data {
		all[name+chipFileSuffix] = data
	}
	if len(f.Response) > 0 {
		all[chip.ResponseFile] = f.Response
	}
	if f.Proof != "" {
		all[proofFile] = []byte(f.Proof)
	}
	if len(f.CardSecurity) > 0 {
		all[cardSecurityFile] = f.CardSecurity
	}
	var b bytes.Buffer
	z := zip.NewWriter(&b)
	for _, name := range slices.Sorted(maps.Keys(all)) {
		w, err := z.CreateHeader(&zip.FileHeader{Name: name, Method: zip.Store})
		if err != nil {
			return nil, err
		}
		if _, err := w.Write(all[name]); err != nil {
			return nil, err
		}
	}
	err := z.Close()
	return b.Bytes(), err
}

// UnpackChip returns the files in an archive that PackChip wrote. It does not check them, because that is the
// verification's job.
func UnpackChip(archive []byte) (*chip.Files, error) {
	damaged := problem.New(problem.Damaged, "the chip data cannot be read back")
	z, err := zip.NewReader(bytes.NewReader(archive), int64(len(archive)))
	if err != nil {
		return nil, damaged.WithCause(err)
	}
	out := &chip.Files{Data: map[string][]byte{}}
	for _, f := range z.File {
		r, err := f.OpenRaw() // nothing is compressed, and the blob's encryption has authenticated every byte
		if err != nil {
			return nil, damaged.WithCause(err)
		}
		data, err := io.ReadAll(r)
		if err != nil {
			return nil, damaged.WithCause(err)
		}
		switch f.Name {
		case chip.ResponseFile:
			out.Response = data
		case proofFile:
			out.Proof = chip.Proof(data)
		case cardSecurityFile:
			out.CardSecurity = data
		default:
			out.Data[strings.TrimSuffix(f.Name, chipFileSuffix)] = data
		}
	}
	return out, nil
}
