package service

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"gatehouse/appliance/api"
	"gatehouse/appliance/client"
	"gatehouse/cmd/eval/figure"
	"gatehouse/cmd/eval/rig"
	"gatehouse/cmd/internal/process"
)

// ingestFigures has the product's requirement for a burst as its goal. The mean load is a tenth of it.
func ingestFigures() []figure.Figure {
	return []figure.Figure{figure.Goal("ingest_mb_per_s", "MB/s", 0, ">=", 95), figure.Info("ingest_share_of_disk", "ratio", 2)}
}

const (
	ingestClients = 6
	ingestPicture = 5_000_000 // bytes; the largest usual picture of a document
	ingestUploads = 60        // in each round
	ingestRounds  = 5
)

// ingest measures how fast three nodes take pictures, each of which two of them sync before the answer.
func (b *benchmark) ingest(ctx context.Context) error {
	picture, err1 := os.ReadFile(rig.SamplePath("obama.jpg"))
	dir, err2 := b.TempDir()
	if err := errors.Join(err1, err2); err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	picture = append(picture, make([]byte, ingestPicture-len(picture))...) // it is stored as it is, and not decoded
	c, err := process.Form(ctx, process.Config{Binary: b.Program, Dir: dir, Nodes: 3, Tell: func(string, ...any) {}})
	if err != nil {
		return err
	}
	defer c.Close()
	key, err := c.NewKey(ctx, "branch", "operator")
	if err != nil {
		return err
	}
	nodes, err := c.Each(key)
	if err != nil {
		return err
	}
	const size = ingestUploads * ingestPicture
	var ours, disks, shares []float64
	for range ingestRounds {
		disk, _, err := rig.DiskSpeed(ctx, dir, 2*size)
		if err != nil {
			return err
		}
		begin := time.Now()
		if err := uploadAll(ctx, nodes, picture); err != nil {
			return err
		}
		took := time.Since(begin).Seconds()
		ours, disks, shares = append(ours, size/1e6/took), append(disks, size/1e6/disk), append(shares, disk/took)
		process.Sleep(ctx, 5*time.Second) // the third copies follow
	}
	t := figure.Table{Title: "Uploads to three nodes", Head: []string{"MB/s", "the disk, writing each byte twice, MB/s", "ratio"},
		Note: fmt.Sprintf("Medians of %d bursts of %d pictures of %d MB, each in a new session, from %d clients that use all nodes. Two nodes have "+
			"encrypted and synced\na picture before it is acknowledged. The nodes and clients share the cores and the disk.",
			ingestRounds, ingestUploads, ingestPicture/1_000_000, ingestClients)}
	t.Add(whole(figure.Median(ours)), whole(figure.Median(disks)), fmt.Sprintf("%.2f", figure.Median(shares)))
	b.Table(t)
	b.Measure("ingest_mb_per_s", figure.Median(ours))
	b.Measure("ingest_share_of_disk", figure.Median(shares))
	return nil
}

// uploadAll sends one burst.
func uploadAll(ctx context.Context, nodes []*client.Client, picture []byte) error {
	var sent atomic.Int64
	group, ctx := errgroup.WithContext(ctx)
	for i := range ingestClients {
		group.Go(func() error {
			for to := nodes[i%len(nodes)]; sent.Add(1) <= ingestUploads; {
				session, err1 := to.CreateSession(ctx, "", rig.SessionRequest())
				p, err2 := client.NewPicture(bytes.NewReader(picture), int64(len(picture)))
				if err := errors.Join(err1, err2); err != nil {
					return err
				}
				if _, err := to.PutEvidence(ctx, session.Id, api.SlotDocumentFront, p); err != nil {
					return err
				}
			}
			return nil
		})
	}
	return group.Wait()
}
