package pilot

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"math"
	"os"
	"slices"
	"sync"
	"syscall"

	"gatehouse/appliance/kyc/person"
	"gatehouse/store/disk"
)

const (
	// frameHead is the size of a frame's length and checksum.
	frameHead = 8
	// maxFrame is several times a record with two of the largest templates.
	maxFrame = 1 << 16
)

// errTorn reports a frame that was not written completely.
var errTorn = errors.New("the working file is damaged: run the command again")

// digest identifies all that a row's verdict depends on, besides the setup.
type digest = [sha256.Size]byte

// record is what the working file holds of a verification.
type record struct {
	Verdict          verdict
	Identity         []person.Identity
	Selfie, Portrait vector // empty unless the face can tell people apart
}

// vector is a template, as little-endian floats.
type vector []byte

func encodeVector(floats []float32) (v vector) {
	for _, f := range floats {
		v = binary.LittleEndian.AppendUint32(v, math.Float32bits(f))
	}
	return v
}

func (v vector) floats() []float32 {
	floats := make([]float32, len(v)/4)
	for i := range floats {
		floats[i] = math.Float32frombits(binary.LittleEndian.Uint32(v[4*i:]))
	}
	return floats
}

// journal is the working file. It consists of frames: a length, a CRC-32, a digest and a record in JSON. The first has the
// digest of the setup: program, rules, settings and models. The file is never synced, because what is lost is measured again.
type journal struct {
	file    *os.File
	lock    io.Closer
	earlier map[digest]int64 // where the records of interrupted runs are

	mu  sync.Mutex
	end int64
}

// openJournal keeps the whole frames of a file with the same setup.
func openJournal(ctx context.Context, path string, setup []byte) (*journal, error) {
	file, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE|syscall.O_NOFOLLOW, 0o600)
	if err != nil {
		return nil, fmt.Errorf("cannot open the working file: %w", err)
	}
	j := &journal{file: file, earlier: map[digest]int64{}}
	if j.lock, err = disk.Lock(path); err != nil {
		return nil, errors.Join(err, file.Close())
	}
	if err := j.recover(ctx, sha256.Sum256(setup)); err != nil {
		j.close()
		return nil, err
	}
	return j, nil
}

func (j *journal) recover(ctx context.Context, setup digest) error {
	for {
		frame, err := j.readFrame(j.end)
		if errors.Is(err, io.EOF) || errors.Is(err, errTorn) || err == nil && j.end == 0 && digest(frame) != setup {
			break
		}
		if err := errors.Join(err, ctx.Err()); err != nil {
			return err
		}
		j.earlier[digest(frame)] = j.end
		j.end += int64(frameHead + len(frame))
	}
	err := j.file.Truncate(j.end)
	if err == nil && j.end == 0 {
		_, err = j.append(setup, nil)
	}
	return err
}

func (j *journal) close() {
	j.lock.Close()
	j.file.Close()
}

// append adds a record, and returns where it is.
func (j *journal) append(key digest, r *record) (int64, error) {
	body, err := json.Marshal(r)
	if err != nil {
		return 0, err
	}
	frame := slices.Concat(make([]byte, frameHead), key[:], body)
	binary.LittleEndian.PutUint32(frame, uint32(len(frame)-frameHead))
	binary.LittleEndian.PutUint32(frame[4:], crc32.ChecksumIEEE(frame[frameHead:]))
	j.mu.Lock()
	defer j.mu.Unlock()
	at := j.end
	if _, err := j.file.WriteAt(frame, at); err != nil {
		return 0, fmt.Errorf("%w; make room, and run the command again to continue", err)
	}
	j.end += int64(len(frame))
	return at, nil
}

func (j *journal) read(at int64) (*record, error) {
	frame, err := j.readFrame(at)
	if err != nil {
		return nil, err
	}
	r := &record{}
	return r, json.Unmarshal(frame[sha256.Size:], r)
}

// readFrame returns a frame without its head.
func (j *journal) readFrame(at int64) ([]byte, error) {
	var head [frameHead]byte
	if _, err := j.file.ReadAt(head[:], at); err != nil {
		return nil, err
	}
	size := binary.LittleEndian.Uint32(head[:])
	if size < sha256.Size || size > maxFrame {
		return nil, errTorn
	}
	frame := make([]byte, size)
	if _, err := j.file.ReadAt(frame, at+frameHead); err != nil {
		return nil, err
	}
	if crc32.ChecksumIEEE(frame) != binary.LittleEndian.Uint32(head[4:]) {
		return nil, errTorn
	}
	return frame, nil
}
