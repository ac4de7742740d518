// Package sandbox decodes pictures with C and C++ libraries, each picture in its own process; only JPEG pictures
// of one request may share one. The process re-executes this program, which becomes a decoder before main starts (child.c). The decoder loads
// one library and installs a seccomp filter that leaves it only memory and three pipes: no files, network or
// processes. Only then does it read the picture. It inherits no descriptors and no environment.
//
// Whatever a picture does to its decoder, the only effect must be an input error for the caller.
package sandbox

/*
#cgo CFLAGS: -O3
#cgo LDFLAGS: -ldl -l:libjpeg.a
*/
import "C"

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// Errors caused by bad input. Decode wraps them with the decoder's message.
var (
	ErrDamaged     = errors.New("damaged")
	ErrTruncated   = errors.New("truncated")
	ErrUnsupported = errors.New("unsupported encoding")
	ErrTooLarge    = errors.New("too large")
)

// inputError is an error caused by bad input, with the decoder's message.
type inputError struct {
	cause   error
	message string
}

func (r *inputError) Error() string { return r.message }
func (r *inputError) Unwrap() error { return r.cause }

// Libraries returns the contents of a decoder library, given its file name.
type Libraries func(name string) ([]byte, error)

// Codec is a kind of compressed picture.
type Codec string

const (
	HEVC     Codec = "hevc"
	AV1      Codec = "av1"
	JPEG2000 Codec = "jp2"
	PDF      Codec = "pdf"
)

// libraries returns the codec's libraries in load order.
func (c Codec) libraries() []string {
	return map[Codec][]string{
		HEVC:     {"libgcc_s.so.1", "libstdc++.so.6", "libde265.so.0"},
		AV1:      {"libdav1d.so.7"},
		JPEG2000: {"libopenjp2.so.7"},
		PDF:      {"libgcc_s.so.1", "libpdfium.so"},
	}[c]
}

// Job describes a decoding request. It must match struct gh_job in child.h.
type Job struct {
	Width, Height         int32 // size of the whole picture
	TileWidth, TileHeight int32
	Reduce                int32 // 1, 2, 4 or 8
	Skip                  int32 // JPEG 2000 resolution levels to skip
	Matrix, FullRange     int32 // colour parameters (ITU-T H.273); -1: take them from the stream
}

func runDecoder(ctx context.Context, open Libraries, codec Codec, job Job, tiles [][][]byte, read func(io.Reader) error) error {
	cmd, said := newDecoder(ctx, codec)
	for _, name := range codec.libraries() {
		f, err := openMemfd(open, name)
		if err != nil {
			return fmt.Errorf("cannot load decoder library %s: %w", name, err)
		}
		defer f.Close()
		cmd.ExtraFiles = append(cmd.ExtraFiles, f)
	}
	// The decoder loads descriptors up to the first closed one, and this process may have inherited the next.
	cmd.ExtraFiles = append(cmd.ExtraFiles, nil)
	cmd.Stdin = encodeInput(job, tiles)
	out, err := cmd.StdoutPipe()
	if err != nil {
		return err
	}
	if err := start(cmd); err != nil {
		return err
	}
	readErr := read(out)
	if readErr != nil {
		out.Close() // terminates a decoder that is still writing
	}
	err = cmd.Wait()
	if ctx.Err() != nil {
		return ctx.Err()
	}
	cut := errors.Is(readErr, io.EOF) || errors.Is(readErr, io.ErrUnexpectedEOF)
	switch {
	case err != nil && (readErr == nil || cut):
		return exitError(err, said.String())
	case cut:
		return &inputError{ErrDamaged, "the decoder's output is incomplete"}
	case readErr != nil:
		return &inputError{ErrDamaged, "the decoder's output is invalid: " + readErr.Error()}
	}
	return nil
}

// newDecoder returns the command of a decoder, and the buffer for its last words.
func newDecoder(ctx context.Context, codec Codec) (*exec.Cmd, *bytes.Buffer) {
	cmd, said := exec.CommandContext(ctx, ownProgram()), &bytes.Buffer{}
	cmd.Args, cmd.Env, cmd.Dir, cmd.Stderr = []string{"gatehouse-decoder", string(codec)}, []string{}, "/", &limitedWriter{said}
	// A signal for the node's process group, such as Ctrl-C, must not make a good picture look damaged.
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	return cmd, said
}

// ownProgram returns a path of this program. That in /proc works even if the file was replaced or deleted. A container
// may lack it, and must still read JPEG.
func ownProgram() string {
	const running = "/proc/self/exe"
	if _, err := os.Lstat(running); err == nil {
		return running
	}
	path, err := exec.LookPath(os.Args[0])
	if err == nil {
		path, err = filepath.Abs(path)
	}
	if err != nil {
		return running
	}
	return path
}

func start(cmd *exec.Cmd) error {
	if err := cmd.Start(); errors.Is(err, syscall.ENOMEM) {
		return fmt.Errorf("%w (%w)", ErrStarved, err)
	} else if err != nil {
		return fmt.Errorf("the decoder cannot be started: %w; mount /proc", err)
	}
	return nil
}

// limitedWriter keeps the first 200 bytes, more than any decoder message (child.c).
type limitedWriter struct{ b *bytes.Buffer }

func (w *limitedWriter) Write(p []byte) (int, error) {
	w.b.Write(p[:min(len(p), 200-w.b.Len())])
	return len(p), nil
}

// openMemfd returns a library as an in-memory file.
func openMemfd(open Libraries, name string) (*os.File, error) {
	b, err := open(name)
	if err != nil {
		return nil, err
	}
	fd, err := unix.MemfdCreate(name, unix.MFD_CLOEXEC)
	if err != nil {
		return nil, err
	}
	f := os.NewFile(uintptr(fd), name)
	if _, err := f.Write(b); err != nil {
		f.Close()
		return nil, err
	}
	return f, nil
}

// encodeInput encodes the job, followed by each tile's length-prefixed units. A length of 0 ends a tile.
func encodeInput(job Job, tiles [][][]byte) io.Reader {
	var head bytes.Buffer
	// binary.Write cannot fail on fields of fixed size.
	_ = binary.Write(&head, binary.NativeEndian, job)
	parts := []io.Reader{&head}
	for _, tile := range tiles {
		for _, piece := range tile {
			parts = append(parts, bytes.NewReader(binary.NativeEndian.AppendUint32(nil, uint32(len(piece)))), bytes.NewReader(piece))
		}
		parts = append(parts, bytes.NewReader(make([]byte, 4)))
	}
	return io.MultiReader(parts...)
}

// ErrStarved means that the server had no memory for a decoder. Another attempt or another server may read the picture.
var ErrStarved = errors.New("the decoder was refused memory, or was killed for it")

// cpuLimit is the time after which the kernel kills a decoder for its own fault (SECONDS in child.c).
const cpuLimit = time.Minute

// exitError converts the decoder's exit status to an error. The codes are defined in child.h.
func exitError(err error, said string) error {
	var exit *exec.ExitError
	if !errors.As(err, &exit) {
		return err
	}
	said, began := strings.CutPrefix(strings.ToValidUTF8(said, "?"), "\n")
	switch exit.ExitCode() {
	case 10:
		return &inputError{ErrDamaged, said}
	case 11:
		return &inputError{ErrUnsupported, said}
	case 12:
		return &inputError{ErrTooLarge, said}
	case 13:
		return fmt.Errorf("cannot run the decoder: %s", said)
	case 14:
		return &inputError{ErrTruncated, said}
	}
	status, _ := exit.Sys().(syscall.WaitStatus)
	switch {
	case status.Signal() == syscall.SIGTERM: // systemd sends it to all processes of a service
		return errors.New("the decoder was stopped")
	case exit.ExitCode() == 15, !began, status.Signal() == syscall.SIGKILL && exit.UserTime()+exit.SystemTime() < cpuLimit/2:
		return fmt.Errorf("%w (%s)", ErrStarved, exit)
	}
	return &inputError{ErrDamaged, "the decoder crashed: " + exit.String()}
}

// Page is a rendered PDF page.
type Page struct {
	Width, Height         int32
	FullWidth, FullHeight int32
	Pix                   []byte
}

// AllPages is the page number with which RenderPDF renders the whole file.
const AllPages = 0

// RenderPDF renders the page of a PDF that has a number, counted from 1, or AllPages. most limits the pages that the file may have,
// and pixels the size of each. A page is downscaled by 2, 4 or 8 as long as its longer side keeps longSide pixels.
func RenderPDF(ctx context.Context, open Libraries, data []byte, number, most, pixels, longSide int) (all []Page, err error) {
	// A PDF has no size of its own: the fields hold the limits (pdf.c).
	limits := Job{Width: int32(pixels), Height: int32(most), Reduce: int32(longSide), Skip: int32(number)}
	if number != AllPages {
		most = 1
	}
	err = runDecoder(ctx, open, PDF, limits, [][][]byte{{data}}, func(r io.Reader) error {
		for {
			var size [4]int32
			if err := binary.Read(r, binary.NativeEndian, &size); errors.Is(err, io.EOF) {
				return nil
			} else if err != nil {
				return err
			}
			p := Page{Width: size[0], Height: size[1], FullWidth: size[2], FullHeight: size[3]}
			// The decoder's output is untrusted too.
			if len(all) == most || p.Width <= 0 || p.Height <= 0 || int(p.Width)*int(p.Height) > pixels || p.FullWidth < p.Width || p.FullHeight < p.Height {
				return fmt.Errorf("unexpected page of %d×%d pixels", p.Width, p.Height)
			}
			p.Pix = make([]byte, 3*int(p.Width)*int(p.Height))
			if _, err := io.ReadFull(r, p.Pix); err != nil {
				return err
			}
			all = append(all, p)
		}
	})
	return all, err
}
