package archive

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"gatehouse/appliance/base/usertext"
	"gatehouse/appliance/kyc/customerfile"
	"gatehouse/appliance/kyc/measurement"
	"gatehouse/appliance/workstation/folder"
	"gatehouse/cmd/gatehouse/internal/cli"
	"gatehouse/store/disk"
)

// IsFolder reports whether a command was given a folder with a subfolder for each person, instead of a file.
func IsFolder(name string) bool {
	info, err := os.Stat(name)
	return err == nil && info.IsDir()
}

// ListFolder writes into out a file of the customers in a folder, with the names that their documents show, and returns its path.
// The file is named after the folder's content, and is kept if it exists, because a person may have completed it.
func ListFolder(ctx context.Context, c *cli.Call, dir, out string) (string, error) {
	people, err := folder.People(dir)
	if err != nil {
		return "", &cli.InputError{File: dir, Err: err}
	}
	pictures, err := folder.Open(dir)
	if err != nil {
		return "", &cli.InputError{File: dir, Err: err}
	}
	defer pictures.Close()
	h := sha256.New()
	for _, p := range people {
		document, _ := pictures.Read(p.Front) // the import reports a picture that cannot be read
		fmt.Fprintf(h, "%q %x\n", []string{p.Reference, p.Front, p.Back, p.Selfie}, sha256.Sum256(document))
	}
	name := filepath.Join(out, fmt.Sprintf("folder-%x.csv", h.Sum(nil)[:4]))
	if _, err := os.Lstat(name); err == nil {
		return name, ctx.Err()
	}
	rows, err := readHolders(ctx, c, people, pictures)
	if err != nil {
		return "", err
	}
	var b bytes.Buffer
	b.WriteString("\ufeff") // or Excel reads the file in the local code page
	header := []string{customerfile.ProblemColumn, "reference", "name", "birth_date", "document_front", "document_back", "selfie"}
	err = cmp.Or(usertext.NewCSVWriter(&b, ',').WriteAll(append([][]string{header}, rows...)), os.MkdirAll(out, 0o700))
	return name, cmp.Or(err, disk.WriteFile(name, b.Bytes(), 0o600))
}

// readHolders returns a row for each person. One without a name says why.
func readHolders(ctx context.Context, c *cli.Call, people []folder.Person, pictures *folder.Folder) ([][]string, error) {
	c.Device = "cpu"
	engine, err := c.OpenEngine(ctx)
	if err != nil {
		return nil, err
	}
	defer engine.Close()
	verifier, progress := measurement.New(engine, nil, time.Now), c.Progress("reading the documents")
	rows := make([][]string, len(people))
	var done atomic.Int64
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(engine.Workers())
	for i, p := range people {
		group.Go(func() error {
			name, birth, problem, err := readHolder(ctx, verifier, p, pictures)
			rows[i] = []string{problem, p.Reference, name, birth, p.Front, p.Back, p.Selfie}
			progress(int(done.Add(1)), len(people))
			return cmp.Or(err, ctx.Err())
		})
	}
	return rows, group.Wait()
}

func readHolder(ctx context.Context, v *measurement.Verifier, p folder.Person, pictures *folder.Folder) (name, birth, problem string, err error) {
	const advice = ": enter the name"
	switch {
	case p.Err != nil:
		return "", "", "the pictures are unclear: " + p.Err.Error(), nil
	case p.Front == "":
		return "", "", "there is no document" + advice, nil
	}
	var in measurement.Evidence
	if in.Document, err = pictures.Read(p.Front); err == nil && p.Back != "" {
		in.DocumentBack, err = pictures.Read(p.Back)
	}
	if err != nil {
		return "", "", err.Error(), nil
	}
	found, err := v.FindFiledFace(ctx, in)
	if errors.As(err, new(*measurement.InputError)) {
		return "", "", err.Error(), nil
	}
	for _, holder := range measurement.IdentityOf(found.Document) {
		return strings.TrimSpace(holder.Name.GivenNames + " " + holder.Name.Surname), holder.Birth, "", err
	}
	return "", "", "the document cannot be read" + advice, err
}
