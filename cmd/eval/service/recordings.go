package service

import (
	"bytes"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"gatehouse/appliance/api"
	"gatehouse/appliance/client"
	"gatehouse/cmd/eval/figure"
	"gatehouse/cmd/eval/rig"
	"gatehouse/cmd/internal/process"
	"gatehouse/store/backup"
	"gatehouse/store/state"
)

// recordingBank is three nodes that get the largest recording.
type recordingBank struct {
	*process.Cluster
	staff   []*client.Client // of each node
	inputs  *rig.Inputs
	session string
	table   figure.Table
	most    float64 // the largest growth of any node's memory
}

// Recordings measures what the largest recording costs three nodes, and kills one during an upload.
func Recordings(ctx context.Context, r *figure.Report, o rig.Options) error {
	r.Declare(figure.Goal("recording_memory_mb", "MB", 0, "<=", 100), figure.Goal("recording_overread_mb", "MB", 2, "<=", 4),
		figure.Goal("recording_live_p95", "ratio", 2, "<=", 1.5))
	if o.LacksProgram(r) {
		return nil
	}
	b, err := startRecordingBank(ctx, r, o)
	if err != nil {
		return err
	}
	defer b.Close()
	if err := b.measureCosts(ctx, r); err != nil {
		return err
	}
	if err := b.measureLive(ctx, r); err != nil {
		return err
	}
	return b.killDuringUpload(ctx)
}

func startRecordingBank(ctx context.Context, r *figure.Report, o rig.Options) (_ *recordingBank, err error) {
	b := &recordingBank{table: figure.Table{Title: "A recording of 1 GiB", Head: []string{"", "s", "most extra memory of a node, MB"}}}
	e, err1 := rig.OpenEngine(1)
	dir, err2 := r.TempDir()
	if err := errors.Join(err1, err2); err != nil {
		return nil, err
	}
	defer e.Close()
	if b.inputs, err = rig.MakeInputs(ctx, e); err != nil {
		return nil, err
	}
	config := process.Config{Binary: o.Program, Dir: dir, Nodes: 3, Flags: []string{"--accept-specimens"}, Tell: func(string, ...any) {}}
	if b.Cluster, err = process.Form(ctx, config); err != nil {
		return nil, err
	}

	key, err := b.NewKey(ctx, "staff", api.RoleOperator, api.RoleCompliance)
	if err == nil {
		b.staff, err = b.Each(key)
	}
	if err == nil {
		var s *api.Session
		if s, err = b.staff[0].CreateSession(ctx, "", rig.SessionRequest()); err == nil {
			b.session = s.Id
			return b, nil
		}
	}
	b.Close()
	return nil, err
}

// recordingFile is a file that begins like an MP4, and is computed as it is read. It counts the bytes that were.
type recordingFile struct{ read atomic.Int64 }

func (f *recordingFile) ReadAt(p []byte, at int64) (int, error) {
	const head = "\x00\x00\x00\x18ftypisom"
	clear(p)
	const every = 4093 // a prime, so that misplaced parts differ
	for i := (every - at%every) % every; i < int64(len(p)); i += every {
		p[i] = byte((at + i) / every)
	}
	if at < int64(len(head)) {
		copy(p, head[at:])
	}
	f.read.Add(int64(len(p)))
	return len(p), nil
}

func (f *recordingFile) whole() *io.SectionReader {
	return io.NewSectionReader(f, 0, state.MaxRecordingBytes)
}

// watch adds a line for some work, with the most by which any node's memory grows meanwhile.
func (b *recordingBank) watch(what string, work func() error) error {
	held := func() (all [3]float64) {
		for i, m := range b.Members {
			memory, _ := m.Node().Memory() // the work fails if a node has ended
			all[i] = memory.Anonymous
		}
		return all
	}
	before, began := held(), time.Now()
	done := make(chan error, 1)
	go func() { done <- work() }()
	for grown := 0.0; ; {
		select {
		case err := <-done:
			b.most = max(b.most, grown)
			b.table.Add(what, whole(time.Since(began).Seconds()), whole(grown/1e6))
			return err
		case <-time.After(50 * time.Millisecond):
			for i, now := range held() {
				grown = max(grown, now-before[i])
			}
		}
	}
}

func (b *recordingBank) awaitCopies(ctx context.Context) error {
	return process.Await(ctx, "the third copy", 5*time.Minute, func(context.Context) error {
		for _, m := range b.Members {
			if size, err := rig.Size(filepath.Join(m.Data, "blobs")); err != nil || size < state.MaxRecordingBytes {
				return errors.Join(err, fmt.Errorf("%s has %d bytes", m.Name, size))
			}
		}
		return nil
	})
}

func (b *recordingBank) measureCosts(ctx context.Context, r *figure.Report) error {
	var added *api.Attachment
	err := b.watch("uploaded, and copied to all nodes", func() (err error) {
		if added, err = b.staff[0].AddAttachment(ctx, "", b.session, "call", new(recordingFile).whole()); err != nil {
			return err
		}
		return b.awaitCopies(ctx)
	})
	if err == nil {
		err = b.watch("played to its end", func() error { return b.checkRecording(ctx, 2, added.Id) })
	}
	if err == nil {
		err = b.watch("backed up to a folder", func() error { return b.backUp(ctx) })
	}
	if err != nil {
		return err
	}

	const asked = 1 << 20
	node := b.Members[1].Node().PID()
	before, err1 := bytesReadBy(node)
	err2 := b.staff[1].Attachment(ctx, b.session, added.Id, api.PurposeReview, state.MaxRecordingBytes/2, asked, io.Discard)
	after, err3 := bytesReadBy(node)
	beyond := float64(after-before-asked) / 1e6
	b.table.Note = fmt.Sprintf("For 1 MiB from its middle, a node read %.2f MB more than that.", beyond)
	r.Table(b.table)
	r.Measure("recording_memory_mb", b.most/1e6)
	r.Measure("recording_overread_mb", beyond)
	return errors.Join(err1, err2, err3)
}

// bytesReadBy returns what a process has read from all files and sockets.
func bytesReadBy(pid int) (n int64, err error) {
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/io", pid))
	if err == nil {
		_, err = fmt.Sscanf(string(text), "rchar: %d", &n)
	}
	return n, err
}

func (b *recordingBank) checkRecording(ctx context.Context, node int, id string) error {
	want, got := sha256.New(), sha256.New()
	_, err1 := io.Copy(want, new(recordingFile).whole())
	err2 := b.staff[node].Attachment(ctx, b.session, id, api.PurposeReview, 0, 0, got)
	if err := errors.Join(err1, err2); err != nil || bytes.Equal(want.Sum(nil), got.Sum(nil)) {
		return err
	}
	return errors.New("the recording has come back changed")
}

func (b *recordingBank) backUp(ctx context.Context) error {
	secret, err1 := backup.NewSecret(rand.Reader)
	admin, err2 := b.Client(b.Admin, 0)
	if err := errors.Join(err1, err2); err != nil {
		return err
	}
	to := api.BackupRequest{Target: filepath.Join(b.Dir, "backup"), KeysTarget: filepath.Join(b.Dir, "backup-keys"), Secret: secret.Text()}
	if err := errors.Join(os.Mkdir(to.Target, 0o700), os.Mkdir(to.KeysTarget, 0o700)); err != nil {
		return err
	}
	if _, err := admin.EnableBackup(ctx, to); err != nil {
		return err
	}
	return process.Await(ctx, "the backup", 5*time.Minute, func(context.Context) error {
		if size, err := rig.Size(to.Target); err != nil || size < state.MaxRecordingBytes {
			return errors.Join(err, fmt.Errorf("it has %d bytes", size))
		}
		return nil
	})
}

// verify returns the milliseconds of one verification. It erases the customer, so that the next is no duplicate.
func (b *recordingBank) verify(ctx context.Context) (float64, error) {
	open := func(file []byte) (*client.Picture, error) {
		return client.NewPicture(bytes.NewReader(file), int64(len(file)))
	}
	document, err1 := open(b.inputs.Evidence.Document)
	selfie, err2 := open(b.inputs.Evidence.Selfie)
	if err := errors.Join(err1, err2); err != nil {
		return 0, err
	}
	began := time.Now()
	s, err := b.staff[0].Verify(ctx, "", 30*time.Second, client.Verification{Session: rig.SessionRequest(), DocumentFront: document, Selfie: selfie})
	took := rig.Milliseconds(time.Since(began))
	if err == nil {
		_, err = b.staff[0].EraseSubject(ctx, s.Subject, api.ErasureReasonError)
	}
	return took, err
}

// measureLive sends one verification after another to the node that takes a recording.
func (b *recordingBank) measureLive(ctx context.Context, r *figure.Report) error {
	measure := func(isOver func(n int) bool) (all []float64, err error) {
		for !isOver(len(all)) {
			took, err := b.verify(ctx)
			if err != nil {
				return nil, err
			}
			all = append(all, took)
		}
		return all, nil
	}
	_, err1 := measure(func(n int) bool { return n == 6 }) // the nodes' first ones are slower
	alone, err2 := measure(func(n int) bool { return n == 40 })

	var upload errgroup.Group
	var isStored atomic.Bool
	began := time.Now()
	upload.Go(func() error {
		defer isStored.Store(true)
		_, err := b.staff[0].AddAttachment(ctx, "", b.session, "call", new(recordingFile).whole())
		return err
	})
	beside, err3 := measure(func(int) bool { return isStored.Load() })
	if err := errors.Join(err1, err2, err3, upload.Wait()); err != nil {
		return err
	}

	t := figure.Table{Title: "Verifications beside such an upload", Head: []string{"", "n", "p50 ms", "p95 ms"}}
	t.Note = fmt.Sprintf("They follow each other without a pause. The upload then took %.0f s.", time.Since(began).Seconds())
	t.Add("alone", fmt.Sprint(len(alone)), whole(figure.Median(alone)), whole(figure.Percentile(alone, 95)))
	t.Add("beside it", fmt.Sprint(len(beside)), whole(figure.Median(beside)), whole(figure.Percentile(beside, 95)))
	r.Table(t)
	r.Measure("recording_live_p95", figure.Percentile(beside, 95)/figure.Percentile(alone, 95))
	return nil
}

// killDuringUpload kills the node that takes a recording. The same request must then succeed on another.
func (b *recordingBank) killDuringUpload(ctx context.Context) error {
	const key = "a-recording-that-is-sent-twice"
	file := &recordingFile{}
	first, giveUp := context.WithCancel(ctx)
	defer giveUp()
	var upload errgroup.Group
	upload.Go(func() error {
		_, err := b.staff[0].AddAttachment(first, key, b.session, "call", file.whole())
		return err
	})
	for file.read.Load() < state.MaxRecordingBytes/4 && process.Sleep(ctx, 10*time.Millisecond) {
	}
	b.Members[0].Kill()
	giveUp()
	if upload.Wait() == nil {
		return errors.New("an upload to a killed node was acknowledged")
	}

	added, err := b.staff[1].AddAttachment(ctx, key, b.session, "call", file.whole())
	if err != nil {
		return fmt.Errorf("sending it again: %w", err)
	}
	return b.checkRecording(ctx, 2, added.Id)
}
