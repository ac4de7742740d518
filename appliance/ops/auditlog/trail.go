package auditlog

import (
	"context"
	"slices"

	"golang.org/x/mod/sumdb/tlog"

	"gatehouse/store/audit"
	"gatehouse/store/state"
)

// Trail holds the events of one epoch of a log that match a query, oldest first. Each was verified against the tree
// of Size leaves.
type Trail struct {
	Epoch  int64
	Origin string
	Size   int64
	Events []Event

	log string
}

// Event is an event with its hash in the log's tree.
type Event struct {
	*audit.Leaf
	Hash tlog.Hash
}

// Trails returns the events that match any of the queries, for each epoch that has some, oldest first. A restore
// or an import starts a new epoch, so a person's history can span several. Trails neither waits for the cluster nor records
// the access: the caller must have done both.
func (s *Service) Trails(ctx context.Context, log string, queries ...Query) (all []*Trail, err error) {
	present, err := state.Read(s.State, func(v *state.View) (uint64, error) { return v.Epoch(), nil })
	if err != nil {
		return nil, err
	}
	earlier, err := s.earlierLogs(log, present)
	if err != nil {
		return nil, err
	}
	for _, name := range append(earlier, log) {
		t := &Trail{log: name}
		if err := s.fillTrail(ctx, t, queries); err != nil {
			return nil, damagedError(err, t.Origin)
		}
		if len(t.Events) > 0 {
			all = append(all, t)
		}
	}
	return all, nil
}

func (s *Service) fillTrail(ctx context.Context, t *Trail, queries []Query) error {
	log := s.State.Log(t.log)
	h, err := log.Head()
	if err != nil || h.Size == 0 {
		return err
	}
	t.Origin, t.Size = h.Origin, h.Size
	if _, _, t.Epoch, err = audit.ParseOrigin(h.Origin); err != nil {
		return err
	}
	root, err := audit.Root(h.Size, log)
	if err != nil {
		return err
	}
	seen := map[int64]bool{}
	for _, q := range queries {
		found, err := s.finder.findAll(ctx, t.log, h, q.terms()...)
		if err != nil {
			return err
		}
		for _, seq := range found {
			if seen[seq] {
				continue
			}
			b, matches, err := s.readVerifiedEvent(log, h.Size, root, seq, &q)
			if err != nil {
				return err
			}
			if seen[seq] = matches; !matches {
				continue
			}
			leaf, err := audit.DecodeLeaf(b)
			if err != nil {
				return err
			}
			t.Events = append(t.Events, Event{leaf, tlog.RecordHash(b)})
		}
	}
	slices.SortFunc(t.Events, func(a, b Event) int { return int(a.Seq - b.Seq) })
	return nil
}

// SignTrail returns a signed checkpoint that covers the events of a trail.
func (s *Service) SignTrail(t *Trail) ([]byte, error) {
	signed, err := s.signCheckpointAt(t.log, t.Origin, t.Size)
	return signed.note, err
}

// Disclose returns a personal value that an event of a tenant's trail commits to. It returns "" if there is none,
// or if the person was erased.
func (s *Service) Disclose(tenant string, t *Trail, e Event, field string) (string, error) {
	all, err := s.decryptOpenings(tenant, t.log, e.Leaf)
	if i := slices.IndexFunc(all, func(o audit.Opening) bool { return o.Field == field }); i >= 0 {
		return all[i].Value, err
	}
	return "", err
}
