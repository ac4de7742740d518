package packs

import (
	"bufio"
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"io"
	"io/fs"
	"os"
	"slices"
	"strings"

	"gatehouse/appliance/base/problem"

	"gatehouse/cluster/replica"
	"gatehouse/store/blob"
	"gatehouse/store/command"
	"gatehouse/store/disk"
)

// MaxPackSize limits a pack file. The largest open recognisers take 0.3 to 1 GB.
const MaxPackSize = 4 << 30

// Builtin returns the reference of a built-in pack that can become the next one.
func (r *Registry) Builtin(_ context.Context, name string) (*command.ModelPack, error) {
	var names []string
	for _, p := range r.builtin {
		names = append(names, p.ref.Name)
	}
	i := slices.Index(names, name)
	if i < 0 {
		return nil, problem.New(problem.NotFound, "there is no built-in pack %q", name).WithAdvice("use one of: " + strings.Join(names, ", "))
	}
	p := r.builtin[i]
	row, err := r.readRow()
	if err != nil {
		return nil, err
	}
	switch {
	case r.findLocal(row.Active) != nil && row.Active.Model == p.ref.Model:
		return nil, alreadyActive(row.Active)
	case r.findLocal(row.Other) == p.Pack:
		return row.Other, nil
	}
	var size uint64
	for i := range p.Models {
		size += uint64(len(p.Bytes(&p.Models[i])))
	}
	if err := checkNext(row, p.ref); err != nil {
		return nil, err
	}
	if err := r.checkPackFits(size, p.ref.Model, p.Dimension()); err != nil {
		return nil, explain(err)
	}
	return p.ref, nil
}

// Store checks an uploaded pack file, and makes it durable on two nodes where there are several. size is -1 and
// sum is nil if the sender has not declared them. The caller proposes the result, or calls Discard.
func (r *Registry) Store(ctx context.Context, body io.Reader, size int64, sum []byte) (*command.ModelPack, error) {
	if !r.importing.TryLock() {
		return nil, problem.New(problem.Busy, "this node is already importing a model pack")
	}
	defer r.importing.Unlock()
	ref, err := r.store(ctx, body, size, sum)
	if err != nil {
		return nil, explain(err)
	}
	return ref, nil
}

func (r *Registry) store(ctx context.Context, body io.Reader, size int64, declared []byte) (*command.ModelPack, error) {
	if err := r.checkRoom(max(size, 0), 0); err != nil {
		return nil, err
	}
	f, err := r.createSpool()
	if err != nil {
		return nil, err
	}
	defer f.Close()
	size, sum, err := r.receive(f, body, size)
	if err != nil {
		return nil, err
	}
	row, err := r.readRow()
	switch {
	case err != nil:
		return nil, err
	case declared != nil && !bytes.Equal(sum, declared):
		return nil, problem.New(problem.DigestMismatch, "the file has the SHA-256 %x, not %x", sum, declared).
			WithAdvice("check the expected hash, and copy the file again from its source")
	case bytes.Equal(sum, row.Active.Sha256):
		return nil, alreadyActive(row.Active)
	case bytes.Equal(sum, row.Other.GetSha256()): // a repeated import
		return row.Other, nil
	}
	result, err := r.runTrial(ctx, size, func(w io.Writer) error {
		_, err := io.Copy(w, io.NewSectionReader(f, 0, size))
		return err
	})
	if err != nil {
		return nil, err
	}
	ref := &command.ModelPack{Name: result.Name, Model: result.Model, Dimension: uint32(result.Dimension), Recognisers: result.Recognisers,
		Sha256: sum, Size: uint64(size)}
	if err := checkNext(row, ref); err != nil {
		return nil, err
	}
	if err := r.putFile(ctx, ref, f); err != nil {
		return nil, err
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.tried = packKey(ref)
	return ref, nil
}

// checkRoom checks the limit, the disk and the memory for a file of which received bytes are on the disk already.
// The upload and its blobs exist side by side for a moment.
func (r *Registry) checkRoom(size, received int64) error {
	if size > MaxPackSize {
		return problem.New(problem.TooLarge, "a model pack may have at most %d GiB", MaxPackSize>>30)
	}
	if !r.HasSpace(uint64(2*size - received)) {
		return problem.New(problem.DiskFull, "importing the pack needs %d MiB on this node's disk, besides the reserve", 2*size>>20+1)
	}
	return r.checkFileFits(size)
}

// createSpool returns a file without a name, which vanishes with the process.
func (r *Registry) createSpool() (*os.File, error) {
	if err := disk.MkdirAll(r.Dir); err != nil {
		return nil, err
	}
	f, err := os.CreateTemp(r.Dir, "upload-")
	if err != nil {
		return nil, err
	}
	if err := os.Remove(f.Name()); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, errors.Join(err, f.Close())
	}
	return f, nil
}

// receive copies an upload into f, and returns its size and SHA-256.
func (r *Registry) receive(f *os.File, body io.Reader, declared int64) (size int64, _ []byte, err error) {
	in, sum := bufio.NewReader(body), sha256.New()
	interrupted := func(cause error) error {
		return problem.New(problem.Malformed, "the upload was interrupted after %d bytes", size).WithAdvice("send the pack again").WithCause(cause)
	}
	head, err := in.Peek(4)
	if err != nil && err != io.EOF {
		return 0, nil, interrupted(err)
	}
	if string(head) != "PK\x03\x04" {
		return 0, nil, problem.New(problem.NotAPack, "the file is not a model pack, which is a zip file with a manifest, models, licences and a calibration")
	}
	for err == nil {
		var n int64
		n, err = io.CopyN(io.MultiWriter(f, sum), in, partSize)
		size += n
		if onDisk := (*fs.PathError)(nil); errors.As(err, &onDisk) && onDisk.Path == f.Name() {
			return 0, nil, err
		}
		if err := r.checkRoom(size, size); err != nil {
			return 0, nil, err
		}
	}
	if err != io.EOF || size < declared {
		return 0, nil, interrupted(err)
	}
	return size, sum.Sum(nil), nil
}

func alreadyActive(ref *command.ModelPack) error {
	return problem.New(problem.Exists, "the pack %s is already active", ref.Name).WithAdvice("'gatehouse models status' shows the packs in use")
}

// checkNext checks that a pack can be used next to the active one.
func checkNext(row *command.Models, next *command.ModelPack) error {
	switch active := row.Active; {
	case next.Name == active.Name:
		return problem.New(problem.Exists, "a pack named %s is already active", next.Name).WithAdvice("give the new pack another id or version")
	case next.Model == active.Model && next.Recognisers != active.Recognisers:
		return problem.New(problem.NotAPack, "the pack declares the template space %s of the active pack %s, but has other recognisers, "+
			"so their templates cannot be compared", next.Model, active.Name).
			WithAdvice("give it its own embedding_id by building it again with 'gatehouse models build'")
	}
	return nil
}

// explain turns the failure of an import into a problem for the caller.
func explain(err error) error {
	var rejected *Rejection
	switch {
	case errors.As(err, &rejected):
		return problem.New(problem.NotAPack, "%s", rejected.Reason).WithAdvice(rejected.Advice)
	case errors.Is(err, errMemory):
		return problem.New(problem.NotAPack, "the pack is %v", err).WithAdvice("give the nodes more memory, or use smaller models")
	case errors.Is(err, blob.ErrFull):
		return problem.New(problem.DiskFull, "the pack does not fit on this node's disk").WithCause(err)
	case errors.Is(err, replica.ErrOneCopy):
		return problem.New(problem.Unavailable, "no second node could store the pack").
			WithAdvice("check the other nodes and their disks with 'gatehouse cluster status', then import the pack again").WithCause(err)
	}
	return err
}
