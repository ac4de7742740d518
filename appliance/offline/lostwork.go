package offline

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"sort"
	"strings"
	"time"

	"gatehouse/appliance/base/datadir"
	"gatehouse/cluster"
	"gatehouse/store/audit"
	"gatehouse/store/backup"
	"gatehouse/store/command"
	"gatehouse/store/state"
	"gatehouse/store/state/eventlog"
)

// LostWorkFile is where a fenced node lists its LostWork.
const LostWorkFile = "lost-work.json"

// LostWork lists what a node has accepted after the last entry of a promoted standby. It has no personal data.
type LostWork struct {
	Fence *backup.Fence `json:"fence,omitempty"`
	After uint64        `json:"after_index"`
	// Last is the node's last entry. Of several nodes' lists, the one with the highest is complete.
	Last  uint64     `json:"last_index"`
	Items []WorkItem `json:"items"`
	// Tenants holds the names of the node's tenants, keyed by ID.
	Tenants map[string]string `json:"tenants"`
	// Incomplete says why the end of the node's log could not be read.
	Incomplete string `json:"incomplete,omitempty"`
}

// WorkItem is one audit event of lost work.
type WorkItem struct {
	Index      uint64       `json:"index"`
	At         time.Time    `json:"at"`
	Tenant     string       `json:"tenant,omitempty"`
	Action     audit.Action `json:"action"`
	ObjectType string       `json:"object_type,omitempty"`
	Object     string       `json:"object,omitempty"`
	Subject    string       `json:"subject,omitempty"`
	// Unconfirmed marks an entry that the node has in its log and has not applied. It may have been refused.
	Unconfirmed bool `json:"unconfirmed,omitempty"`
}

// isWork reports whether somebody may have to repeat an action. Reads, sign-ins, the steps within a
// verification and the cluster's own upkeep are left out; a decision stands for its steps.
func isWork(a audit.Action) bool {
	group, _, _ := strings.Cut(string(a), ".")
	return !slices.Contains([]string{"access", "audit", "auth", "authz", "backup", "command", "document", "duplicate", "evidence", "face", "gallery",
		"key", "liveness", "log", "node", "seal", "template"}, group) && a != audit.ModelLoad && (group != "tier" || a == audit.TierChange)
}

// FindLostWork lists the events of a state's audit logs that entries after index have caused.
func FindLostWork(ctx context.Context, s *state.State, after uint64) (*LostWork, error) {
	var logs []string
	w := &LostWork{After: after, Items: []WorkItem{}, Tenants: map[string]string{}}
	var founded *command.Found
	err := s.View(func(v *state.View) (err error) {
		if founded, err = v.BootstrapRecord(); err != nil {
			return err
		}
		tenants, err := v.TenantRecords()
		if err != nil {
			return err
		}
		for _, t := range tenants {
			w.Tenants[t.Id] = t.Name
		}
		w.Last = v.Index()
		logs, err = v.AllLogs()
		return err
	})
	if err != nil {
		return nil, err
	}
	for _, name := range logs {
		if err := w.addLog(ctx, s.Log(name), name, founded.Cluster); err != nil {
			return nil, fmt.Errorf("audit log %s: %w", name, err)
		}
	}
	slices.SortStableFunc(w.Items, func(a, b WorkItem) int { return cmp.Compare(a.Index, b.Index) })
	return w, nil
}

func (w *LostWork) addLog(ctx context.Context, log *eventlog.Log, name, ownCluster string) error {
	tenant, _, _ := strings.Cut(name, "/")
	if tenant == audit.System {
		tenant = ""
	}
	head, err := log.Head()
	if err != nil {
		return err
	}
	if of, _, _, _ := audit.ParseOrigin(head.Origin); of != ownCluster { // an imported log has another cluster's indexes
		return nil
	}
	from := sort.Search(int(head.Size), func(seq int) bool {
		b, failed := log.Leaf(int64(seq))
		var l *audit.Leaf
		if failed == nil {
			l, failed = audit.DecodeLeaf(b)
		}
		err = cmp.Or(err, failed)
		return failed != nil || l.Index > w.After
	})
	if err != nil {
		return err
	}
	return log.Scan(ctx, int64(from), head.Size, func(_ int64, b []byte) error {
		l, err := audit.DecodeLeaf(b)
		if err == nil && l.Index > w.After && l.Index <= w.Last && l.Result == audit.OK && isWork(l.Action) {
			w.Items = append(w.Items, WorkItem{Index: l.Index, At: time.Unix(0, int64(l.TS)).UTC(), Tenant: tenant, Action: l.Action,
				ObjectType: l.Object.Type, Object: l.Object.ID, Subject: l.SubjectRef})
		}
		return err
	})
}

// AddUnapplied adds the events of an entry that is only in the node's log. A node without a quorum cannot know
// whether such an entry was committed and acknowledged.
func (w *LostWork) AddUnapplied(e state.Entry) error {
	c, _, err := command.Decode(e.Data)
	if err != nil || e.Index <= w.After {
		return err
	}
	w.Last = e.Index
	for _, event := range c.Events {
		if a := audit.Action(event.Action); isWork(a) && event.Result == string(audit.OK) {
			w.Items = append(w.Items, WorkItem{Index: e.Index, At: time.Unix(0, c.ProposedAtNs).UTC(), Tenant: c.Tenant, Action: a,
				ObjectType: event.ObjectType, Object: event.ObjectId, Subject: event.Subject, Unconfirmed: true})
		}
	}
	return nil
}

// KeepTenant removes the work of all but the tenant with this ID or name. It refuses an unknown tenant, whose empty
// list would say that nothing was lost.
func (w *LostWork) KeepTenant(tenant string) error {
	if _, known := w.Tenants[tenant]; !known && !slices.ContainsFunc(w.Items, func(item WorkItem) bool { return item.Tenant == tenant }) {
		var named []string
		for id, name := range w.Tenants {
			if name == tenant {
				named = append(named, id)
			}
		}
		if slices.Sort(named); len(named) == 0 {
			return fmt.Errorf("unknown tenant %.100q: give a tenant's ID or exact name; without --tenant, the list shows the IDs", tenant)
		} else if len(named) > 1 {
			return fmt.Errorf("several tenants have the name %.100q: give one of the IDs %s", tenant, strings.Join(named, ", "))
		}
		tenant = named[0]
	}
	w.Items = slices.DeleteFunc(w.Items, func(item WorkItem) bool { return item.Tenant != tenant })
	return nil
}

// Erasures returns the items that have erased a subject, one for each subject.
func (w *LostWork) Erasures() (all []WorkItem) {
	seen := map[string]bool{}
	for _, item := range w.Items {
		if item.Action == audit.SubjectEraseRestrict && !seen[item.Subject] {
			all, seen[item.Subject] = append(all, item), true
		}
	}
	return all
}

// Write stores the list in a node's directory.
func (w *LostWork) Write(dir string) error { return writeJSON(filepath.Join(dir, LostWorkFile), w) }

// ReadFence returns the fence that has stopped the node in dir, or nil.
func ReadFence(dir string) (*backup.Fence, error) {
	b, err := os.ReadFile(filepath.Join(dir, datadir.FenceFile))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, datadir.ExplainPermissionError(dir, err)
	}
	return backup.ParseFence(b)
}

// ReadLostWork returns the list that a fenced node has written. If after is not zero, or the node was killed
// before it had written the list, the list is made from the stopped node's state and log.
func ReadLostWork(ctx context.Context, dir string, after uint64) (_ *LostWork, err error) {
	if b, err := os.ReadFile(filepath.Join(dir, LostWorkFile)); err == nil && after == 0 {
		w := &LostWork{}
		if json.Unmarshal(b, w) == nil {
			return w, nil
		}
	}
	node, dir, done, err := openStoppedNode(dir)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, done()) }()
	var fence *backup.Fence
	if after == 0 {
		if fence, err = ReadFence(dir); err != nil {
			return nil, err
		}
		if fence == nil {
			return nil, fmt.Errorf("the node in %s has seen no fence: give the entry that the promotion printed with --after", dir)
		}
		after = fence.Index
	}
	s, err := state.Open(filepath.Join(dir, "state.db"), false)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, s.Close()) }()
	w, err := FindLostWork(ctx, s, after)
	if err != nil {
		return nil, err
	}
	w.Fence = fence
	// After a crash, only the log has the last entries that were acknowledged.
	c := cluster.Config{Dir: filepath.Join(dir, "raft"), Cluster: node.Cluster, ID: node.Node, State: s, Log: slog.New(slog.DiscardHandler)}
	if err := cluster.ForEachUnapplied(c, w.AddUnapplied); err != nil {
		w.Incomplete = err.Error()
	}
	return w, nil
}
