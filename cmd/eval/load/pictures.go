package load

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"image/jpeg"
	"os"
	"path/filepath"
	"runtime"
	"syscall"

	"gatehouse/appliance/diagnostics/loadtest"
	"gatehouse/cmd/eval/figure"
	"gatehouse/cmd/eval/machine"
	"gatehouse/cmd/eval/perception"
	"gatehouse/engine/specimen"
)

const (
	// otherBytes is what a verification stores besides its pictures (docs/operations/sizing.md).
	otherBytes = 20e3
	// diskShare leaves room for the node's reserve, and for an error in the estimated rate.
	diskShare = 0.75
)

// writePictures saves the soak's pictures, and returns their directory. The node keeps every upload, which
// fills tens of gigabytes in two hours. If the disk lacks them, the pictures keep their pixels and are
// compressed harder.
func (s *site) writePictures(ctx context.Context) (dir string, err error) {
	e, err := perception.Open(1)
	if err != nil {
		return "", err
	}
	defer func() { err = errors.Join(err, e.Close()) }()
	in, err := perception.MakeInputs(ctx, e)
	if err != nil {
		return "", err
	}
	before, err1 := machine.CPUTime()
	err2 := in.Check(ctx, e)
	after, err3 := machine.CPUTime()
	var disk syscall.Statfs_t
	if err := errors.Join(err1, err2, err3, syscall.Statfs(s.dir, &disk)); err != nil {
		return "", err
	}
	count := s.Duration.Minutes() * cmp.Or(s.Rate, loadtest.Hours.Rate(float64(runtime.NumCPU())/(after-before).Minutes()))
	free := float64(disk.Bavail) * float64(disk.Bsize)
	files, quality, err := compressTo([][]byte{in.Evidence.Document, in.Evidence.Selfie}, diskShare*free/count-otherBytes)
	if err != nil {
		return "", fmt.Errorf("%.0f verifications do not fit into the %.0f GB that are free in %s: %w", count, free/1e9, figure.BuildDir, err)
	}
	fmt.Fprintf(s.Out, "The two pictures have 12 megapixels each, JPEG quality %d, and %.1f MB together.\n\n",
		quality, float64(len(files[0])+len(files[1]))/1e6)
	dir = filepath.Join(s.dir, "pictures")
	return dir, errors.Join(os.Mkdir(dir, 0o700),
		os.WriteFile(filepath.Join(dir, "a-document.jpg"), files[0], 0o600), os.WriteFile(filepath.Join(dir, "a-selfie.jpg"), files[1], 0o600))
}

// compressTo lowers the quality of a phone's JPEG files until they total at most limit bytes.
func compressTo(originals [][]byte, limit float64) (files [][]byte, quality int, err error) {
	const step, lowest = 15, 30
	files = originals
	for quality = specimen.PhoneQuality; float64(len(bytes.Join(files, nil))) > limit; {
		if quality -= step; quality < lowest {
			return nil, 0, errors.New("free some space, or shorten --duration")
		}
		files = nil
		for _, original := range originals {
			p, err := jpeg.Decode(bytes.NewReader(original))
			if err != nil {
				return nil, 0, err
			}
			var b bytes.Buffer
			if err := jpeg.Encode(&b, p, &jpeg.Options{Quality: quality}); err != nil {
				return nil, 0, err
			}
			files = append(files, b.Bytes())
		}
	}
	return files, quality, nil
}
