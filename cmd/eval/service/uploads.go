package service

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"sync"
	"time"

	"gatehouse/appliance/api"
	"gatehouse/cmd/eval/figure"
	"gatehouse/cmd/eval/rig"
)

func uploadFigures() []figure.Figure {
	return []figure.Figure{figure.Goal("upload_memory_kb", "KB", 0, "<", 1024)} // the product's requirement
}

const (
	uploadsHeld = 64
	uploadBytes = 20_000_000
)

// memorySample is a node's memory at one time, in bytes.
type memorySample struct{ anonymous, goInUse float64 }

func heldBy(ctx context.Context, n *rig.Node) (h memorySample, err error) {
	m, err := n.Samples(ctx)
	if err != nil {
		return h, err
	}
	for _, name := range []string{"go_memstats_heap_inuse_bytes", "go_memstats_stack_inuse_bytes"} {
		v, ok := m[name]
		if !ok {
			return h, fmt.Errorf("/metrics has no %s", name)
		}
		h.goInUse += v
	}
	memory, err := n.Memory()
	h.anonymous = memory.Anonymous
	return h, err
}

// uploads measures the memory of uploads that stall half-way.
func (b *benchmark) uploads(ctx context.Context, n *rig.Node) error {
	var sessions []string
	for range uploadsHeld {
		x, err := n.Branch.CreateSession(ctx, "", rig.SessionRequest())
		if err != nil {
			return err
		}
		sessions = append(sessions, x.Id)
	}
	before, err := heldBy(ctx, n)
	if err != nil {
		return err
	}
	// The uploads are aborted at the end, so nothing is stored.
	holding, giveUp := context.WithCancel(ctx)
	var ended sync.WaitGroup
	defer func() { giveUp(); ended.Wait() }()
	failed, halfWay := make(chan error, uploadsHeld), make(chan struct{}, uploadsHeld)
	for _, id := range sessions {
		body := &slowBody{half: uploadBytes / 2, left: uploadBytes, there: halfWay, done: holding.Done()}
		ended.Go(func() { failed <- upload(holding, n, id, body) })
	}
	for range sessions {
		select {
		case <-halfWay:
		case err := <-failed:
			return fmt.Errorf("an upload ended before it was half-way: %w", err)
		}
	}
	var most memorySample
	for range 5 { // the node reads the data in flight, and may collect garbage
		now, err := heldBy(ctx, n)
		if err != nil {
			return err
		}
		most.anonymous, most.goInUse = max(most.anonymous, now.anonymous), max(most.goInUse, now.goInUse)
		time.Sleep(500 * time.Millisecond)
	}
	select {
	case err := <-failed:
		return fmt.Errorf("an upload did not stand still: %w", err)
	default:
	}
	grown := func(before, most float64) float64 { return (most - before) / 1024 / uploadsHeld }
	process, goes := grown(before.anonymous, most.anonymous), grown(before.goInUse, most.goInUse)
	t := figure.Table{TerminalOnly: true,
		Title: fmt.Sprintf("Memory of %d uploads of %d MB, each half-way on a connection of its own", uploadsHeld, uploadBytes/1_000_000),
		Head:  []string{"", "before, MB", "meanwhile, MB", "KiB for each"},
		Note:  "The larger growth is reported. Both include garbage that is not collected yet."}
	for _, row := range []struct {
		name         string
		before, most float64
		grown        float64
	}{{"the process, without mapped files", before.anonymous, most.anonymous, process}, {"Go's heap and stacks in use", before.goInUse, most.goInUse, goes}} {
		t.Add(row.name, fmt.Sprintf("%.1f", row.before/1e6), fmt.Sprintf("%.1f", row.most/1e6), fmt.Sprintf("%.0f", row.grown))
	}
	b.Table(t)
	b.Measure("upload_memory_kb", max(process, goes))
	return nil
}

// upload sends a picture. It always ends with an error, since it is aborted.
func upload(ctx context.Context, n *rig.Node, session string, body io.Reader) error {
	t := n.Transport()
	defer t.CloseIdleConnections()
	r, err := http.NewRequestWithContext(ctx, http.MethodPut, n.Address+"/v1/sessions/"+session+"/evidence/"+string(api.SlotDocumentFront), body)
	if err != nil {
		return err
	}
	r.ContentLength = uploadBytes
	r.Header.Set("Authorization", "Bearer "+n.Who.Key)
	r.Header.Set("Gatehouse-Version", "3")
	r.Header.Set("Content-Type", "image/jpeg")
	resp, err := (&http.Client{Transport: t}).Do(r)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	b, err := io.ReadAll(io.LimitReader(resp.Body, 1000))
	return errors.Join(fmt.Errorf("the node answered %d: %s", resp.StatusCode, b), err)
}

// slowBody starts like a JPEG, and stalls half-way.
type slowBody struct {
	half, left int
	begun      bool
	there      chan<- struct{} // is told half-way
	done       <-chan struct{}
}

func (s *slowBody) Read(p []byte) (int, error) {
	if s.left <= s.half {
		s.there <- struct{}{}
		<-s.done
		return 0, io.ErrUnexpectedEOF
	}
	n := min(len(p), s.left-s.half)
	clear(p[:n])
	if !s.begun {
		n = copy(p, "\xff\xd8\xff\xe0")
		s.begun = true
	}
	s.left -= n
	return n, nil
}
