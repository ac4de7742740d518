package scale

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"gatehouse/appliance/api"
	"gatehouse/appliance/client"
	"gatehouse/cmd/eval/figure"
	"gatehouse/cmd/eval/machine"
	"gatehouse/cmd/eval/node"
)

func (s *measurement) restoreFigures() []figure.Figure {
	return []figure.Figure{
		s.within("restore_1m_s", "s", 0, "<=", 1800), figure.Goal(s.sized("restore_1m_loss_s"), "s", 1, "<=", 60),
		figure.Info(s.sized("restore_1m_state_s"), "s", 1), figure.Info(s.sized("restore_1m_cpu_s"), "s", 1),
		figure.Info(s.sized("restore_1m_start_s"), "s", 1),
		figure.Info(s.sized("backup_1m_copy_s"), "s", 1), figure.Info(s.sized("backup_1m_copy_gb"), "GB", 2),
	}
}

// restore restores the node from a backup, as if its server had been destroyed.
func (s *measurement) restore(ctx context.Context) (err error) {
	data, dir := filepath.Join(s.dir, "server-2"), filepath.Join(s.dir, "backup")
	clean := func() error { return errors.Join(os.RemoveAll(data), os.RemoveAll(data+".seal"), os.RemoveAll(dir)) }
	if err := clean(); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, clean()) }()
	backup, err := node.NewBackup(dir)
	if err != nil {
		return err
	}
	copied, written, err := s.backUp(ctx, backup.BackupRequest)
	if err != nil {
		return err
	}
	size, err := machine.Size(filepath.Join(backup.Target, "state"))
	if err != nil {
		return err
	}
	note, err := s.dropCaches()
	if err != nil {
		return err
	}
	begin := time.Now()
	restored, err := backup.Restore(ctx, s.program, data, "--cluster-is-gone")
	if err != nil {
		return err
	}
	state := time.Since(begin)
	n, err := s.start(ctx, data)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, n.kill()) }()
	start, err := n.ready(ctx)
	if err != nil {
		return err
	}
	loss, err := s.loss(ctx, n, written)
	if err != nil {
		return err
	}
	t := figure.Table{Title: "Restore from the backup", Head: []string{"part", "s"},
		Note: "All is on one disk. " + note +
			" Pictures are restored later; this data set has none. The first three parts grow with the state, so with the number of sessions."}
	for _, row := range []struct {
		what, figure string
		took         time.Duration
	}{
		{"the node copies its state to the backup, " + gigabytes(size), "backup_1m_copy_s", copied},
		{"gatehouse restore", "restore_1m_state_s", state},
		{"… of which CPU time", "restore_1m_cpu_s", restored.CPU},
		{"the node's first start, until /readyz says ready, the gallery searchable", "restore_1m_start_s", start},
		{"restored and serving, together", "restore_1m_s", state + start},
		{"lost: the last writes before the node was killed", "restore_1m_loss_s", loss},
	} {
		t.Add(row.what, fmt.Sprintf("%.1f", row.took.Seconds()))
		s.Measure(s.sized(row.figure), row.took.Seconds())
	}
	s.Table(t)
	s.Measure(s.sized("backup_1m_copy_gb"), float64(size)/1e9)
	c, err := client.New(client.Config{Server: n.Server, CA: n.CA, Key: s.made.Admin})
	if err != nil {
		return err
	}
	g, err := c.Gallery(ctx)
	if err == nil && g.Subjects.Templates < s.sessions {
		err = fmt.Errorf("%d templates came back of %d", g.Subjects.Templates, s.sessions)
	}
	return err
}

// backUp waits until the backup has a copy of the state, writes to the node, and destroys the node.
func (s *measurement) backUp(ctx context.Context, to api.BackupRequest) (took time.Duration, written []acknowledged, err error) {
	n, err := s.start(ctx, s.data())
	if err != nil {
		return 0, nil, err
	}
	defer func() { err = errors.Join(err, n.kill()) }()
	if _, err := n.ready(ctx); err != nil {
		return 0, nil, err
	}
	c, err := client.New(client.Config{Server: n.Server, CA: n.CA, Key: s.made.Admin})
	if err != nil {
		return 0, nil, err
	}
	begin := time.Now()
	if _, err := c.EnableBackup(ctx, to); err != nil {
		return 0, nil, err
	}
	for time.Since(begin) < longest {
		b, err := c.Backup(ctx)
		if err != nil {
			return 0, nil, err
		}
		if b.StateCopiedAt != nil {
			took = time.Since(begin)
			written, err = s.writeLast(ctx, n)
			return took, written, err
		}
		select {
		case <-n.ended:
			return 0, nil, fmt.Errorf("the node ended: %w: %s", n.how, n.LogTail())
		case <-ctx.Done():
			return 0, nil, ctx.Err()
		case <-time.After(joinLook):
		}
	}
	return 0, nil, fmt.Errorf("there is no copy of the state after %v: %s", longest, n.LogTail())
}
