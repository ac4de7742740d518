package audit

import (
	"errors"
	"io"
	"os"
	"path/filepath"

	"gatehouse/cmd/gatehouse/internal/cli"
	"gatehouse/store/audit/sample"
	"gatehouse/store/audit/trust"
)

func readSampleRequest(name string) (*sample.Request, error) {
	b, err := readText(name, sample.MaxRequest)
	if err != nil {
		return nil, err
	}
	r, err := sample.ParseRequest(trust.PlainText(b))
	if err != nil {
		return nil, &cli.InputError{File: name, Err: err}
	}
	return r, nil
}

// sampleFolder takes a sample's files. They get the folder's name only once the draw is verified.
type sampleFolder struct{ name, temporary string }

func newSampleFolder(name string) (*sampleFolder, error) {
	name = filepath.Clean(name)
	if err := cli.CheckNotExist(name); err != nil {
		return nil, err
	}
	temporary, err := os.MkdirTemp(filepath.Dir(name), ".gatehouse-*")
	if err != nil {
		return nil, cli.Refusef(name, "the folder cannot be created: %w", cli.UnwrapPathError(err))
	}
	return &sampleFolder{name, temporary}, nil
}

// Create implements auditor.Folder.
func (f *sampleFolder) Create(name, _ string) (io.WriteCloser, error) {
	return os.OpenFile(filepath.Join(f.temporary, name), os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
}

// commit adds the page that shows the files, and returns its path.
func (f *sampleFolder) commit(page []byte) (string, error) {
	const index = "index.html"
	w, err := f.Create(index, "")
	if err != nil {
		return "", err
	}
	_, err = w.Write(page)
	if err := errors.Join(err, w.Close()); err != nil {
		return "", err
	}
	return filepath.Join(f.name, index), os.Rename(f.temporary, f.name)
}

// discard removes what was not committed.
func (f *sampleFolder) discard() {
	_ = os.RemoveAll(f.temporary) // the verdict matters more than a hidden folder that stays
}
