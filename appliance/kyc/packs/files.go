package packs

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"

	"gatehouse/cluster/replica"
	"gatehouse/store/blob"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// partSize is the size of the blobs that hold a pack file. It is that of a large picture, for which the timeouts
// of replication and backup are made, and an interrupted transfer repeats only one part.
const partSize = 16 << 20

// errNotFetched means that parts of a pack's file are not on this node.
var errNotFetched = errors.New("its file could not be fetched from the other nodes or the backup")

// fileKey derives the keys of a file's parts from the file's SHA-256. A pack holds no personal data, so it needs
// no key that is rotated or destroyed, and a sealed node can load it.
type fileKey []byte

func (k fileKey) Object(salt [32]byte, header []byte) ([32]byte, error) {
	return sha256.Sum256(slices.Concat([]byte("gatehouse model pack\x00"), k, salt[:], header)), nil
}

func partHeader(i int) blob.Header {
	return blob.Header{Tenant: "-", Subject: "models", Object: strconv.Itoa(i), KeyID: "sha256", Class: "application/zip"}
}

// putFile stores a pack's file on this node and one other, and records its blobs in ref.
func (r *Registry) putFile(ctx context.Context, ref *command.ModelPack, f io.ReaderAt) error {
	for at := int64(0); at < int64(ref.Size); at += partSize {
		part, err := r.Copies.Put(ctx, fileKey(ref.Sha256), partHeader(len(ref.Blobs)), io.NewSectionReader(f, at, partSize), partSize)
		if err != nil {
			r.Discard(ref)
			return err
		}
		ref.Blobs = append(ref.Blobs, part.Name)
	}
	return nil
}

// Discard deletes the file of a pack whose import was refused. The sweep removes the copies on other nodes.
func (r *Registry) Discard(ref *command.ModelPack) {
	for _, name := range ref.GetBlobs() {
		used := false
		err := r.State.View(func(v *state.View) error { used = v.HasBlob(name); return nil })
		if err == nil && !used {
			err = r.Blobs.Remove(name)
		}
		if err != nil && !errors.Is(err, blob.ErrNotFound) {
			r.Log.Warn("a part of a refused model pack could not be removed yet", "error", err)
		}
	}
}

func (r *Registry) missingParts(ref *command.ModelPack) []string {
	return slices.DeleteFunc(slices.Clone(ref.Blobs), func(name string) bool {
		_, here, _ := r.Blobs.Exists(name) // reading the part reports the error
		return here
	})
}

// fetchFile gets the parts that this node lacks.
func (r *Registry) fetchFile(ctx context.Context, ref *command.ModelPack) error {
	for _, name := range r.missingParts(ref) {
		switch err := r.Copies.Heal(ctx, name); {
		case errors.Is(err, replica.ErrNoCopy):
			return fmt.Errorf("%w: %w; if it is lost, start the nodes with --models and the original file", errNotFetched, err)
		case err != nil:
			return fmt.Errorf("%w: %w", errNotFetched, err)
		}
	}
	return nil
}

// copyFile writes a pack's file to w, and verifies it. A damaged part is replaced by another node's copy.
func (r *Registry) copyFile(ctx context.Context, w io.Writer, ref *command.ModelPack) error {
	sum := sha256.New()
	for i, name := range ref.Blobs {
		part, err := r.Copies.Open(ctx, fileKey(ref.Sha256), partHeader(i), name)
		if err == nil {
			_, err = io.Copy(io.MultiWriter(w, sum), part)
			err = errors.Join(err, part.Close())
		}
		if err != nil {
			return fmt.Errorf("part %d of its file cannot be read: %w", i+1, err)
		}
	}
	if !bytes.Equal(sum.Sum(nil), ref.Sha256) {
		return errors.New("its file does not match the SHA-256 that was recorded at the import")
	}
	return nil
}
