package scale

import (
	"context"
	"errors"
	"fmt"
	"time"

	"gatehouse/appliance/client"
	"gatehouse/cmd/eval/figure"
)

func (s *measurement) restartFigures() []figure.Figure {
	return []figure.Figure{
		s.within("restart_1m_ready", "s", 1, "<", 30), s.within("restart_1m_ready_after_kill", "s", 1, "<", 30),
		figure.Info(s.sized("restart_1m_first_ready"), "s", 1), figure.Info(s.sized("restart_1m_stop"), "s", 1),
		figure.Info(s.sized("restart_1m_rss_gb"), "GB", 2), figure.Info(s.sized("restart_1m_memory_gb"), "GB", 2),
	}
}

// restart measures three starts: of the new directory without a gallery snapshot, after a graceful stop,
// which writes one, and after a kill.
func (s *measurement) restart(ctx context.Context) error {
	t := figure.Table{Title: "Time from the start until /readyz", Head: []string{"start", "s"}}
	for _, part := range []struct{ what, figure string }{
		{"first, as it was made: the gallery is made from the sealed templates", "restart_1m_first_ready"},
		{"after an orderly stop", "restart_1m_ready"},
		{"after SIGKILL", "restart_1m_ready_after_kill"},
	} {
		var err error
		if t.Note, err = s.dropCaches(); err != nil {
			return err
		}
		n, err := s.start(ctx, s.data())
		if err != nil {
			return err
		}
		took, err := n.ready(ctx)
		if err == nil {
			err = s.checkComplete(ctx, n)
		}
		if err != nil {
			return errors.Join(fmt.Errorf("%s: %w", part.what, err), n.kill())
		}
		t.Add(part.what, fmt.Sprintf("%.1f", took.Seconds()))
		s.Measure(s.sized(part.figure), took.Seconds())
		if part.figure == "restart_1m_ready" {
			if err := s.recordMemory(n); err != nil {
				return errors.Join(err, n.kill())
			}
			if err := n.kill(); err != nil {
				return err
			}
			continue
		}
		stopped, err := n.halt()
		if err != nil {
			return err
		}
		if part.figure == "restart_1m_first_ready" {
			t.Add("its orderly stop, which writes the gallery's snapshot", fmt.Sprintf("%.1f", stopped.Seconds()))
			s.Measure(s.sized("restart_1m_stop"), stopped.Seconds())
		}
	}
	s.Table(t)
	return nil
}

// recordMemory records the node's memory use.
func (s *measurement) recordMemory(n *fullNode) error {
	all, own, err := n.resident()
	s.Measure(s.sized("restart_1m_rss_gb"), all/1e9)
	s.Measure(s.sized("restart_1m_memory_gb"), own/1e9)
	return err
}

// checkComplete checks that the node has every session and every face.
func (s *measurement) checkComplete(ctx context.Context, n *fullNode) error {
	c, err := client.New(client.Config{Server: n.Server, CA: n.CA, Key: s.made.Admin})
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	g, err := c.Gallery(ctx)
	if err != nil {
		return err
	}
	status, err := c.Status(ctx)
	if err != nil {
		return err
	}
	most := int64(0)
	for _, log := range status.Audit {
		most = max(most, log.Size)
	}
	if g.Subjects.Templates < s.sessions || most < int64(11*s.sessions) {
		return fmt.Errorf("the node has %d templates and %d events of %d sessions", g.Subjects.Templates, most, s.sessions)
	}
	return nil
}
