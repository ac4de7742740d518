package auditlog

import (
	"context"
	"encoding/base64"
	"fmt"
	"maps"
	"strings"

	"golang.org/x/mod/sumdb/note"

	"gatehouse/appliance/base/problem"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state"
	"gatehouse/store/state/eventlog"
)

// An imported tenant's earlier logs are closed logs whose origin names another cluster. This cluster anchored their ends
// when it imported them, and signs their checkpoints with its own keys.

// maxPinnedImports is how many of the latest imported logs a policy lists. Each takes about six lines.
const maxPinnedImports = 8

func (s *Service) importedLogs(log string) ([]*command.ImportedLog, error) {
	return state.Read(s.State, func(v *state.View) ([]*command.ImportedLog, error) { return v.ImportedLogs(log) })
}

// earlierLogs returns the names of the logs that precede an epoch of a log, the oldest first: those that were imported,
// and this cluster's earlier epochs.
func (s *Service) earlierLogs(log string, epoch uint64) (names []string, err error) {
	imported, err := s.importedLogs(log)
	for _, one := range imported {
		names = append(names, eventlog.ImportedLogName(one.Origin))
	}
	for before := uint64(1); before < epoch; before++ {
		names = append(names, eventlog.EpochLogName(log, before))
	}
	return names, err
}

// isImported reports whether a log name belongs to a log that another cluster wrote.
func isImported(log string) bool { return strings.Contains(log, "@") }

// SelectEpoch returns the name of a log in an epoch of this cluster or, if cluster is not empty, of a cluster from which
// the tenant was imported. Without an epoch it is that cluster's last.
func (s *Service) SelectEpoch(log, cluster string, epoch *int64) (string, error) {
	if cluster == "" && epoch == nil {
		return log, nil
	}
	if cluster == "" {
		return s.LogNameInEpoch(log, *epoch)
	}
	all, err := s.importedLogs(log)
	if err != nil {
		return "", err
	}
	name, known := "", []string{}
	for _, one := range all {
		if c, _, e, _ := audit.ParseOrigin(one.Origin); c == cluster && (epoch == nil || *epoch == e) {
			name = eventlog.ImportedLogName(one.Origin)
		}
		known = append(known, one.Origin)
	}
	switch {
	case len(all) == 0:
		return "", problem.New(problem.BadValue, "the log was not imported from another cluster").WithField("cluster")
	case name == "":
		return "", problem.New(problem.BadValue, "no such log was imported; there are %s", strings.Join(known, ", ")).WithField("cluster")
	}
	return name, nil
}

// SelectOrigin returns the name of the epoch of a tenant's log that has an origin.
func (s *Service) SelectOrigin(log, origin string) (string, error) {
	current, err := s.State.Log(log).Head()
	if err != nil {
		return "", err
	}
	own, _, _, err1 := audit.ParseOrigin(current.Origin)
	cluster, tenant, epoch, err2 := audit.ParseOrigin(origin)
	if err1 != nil || err2 != nil || tenant != log {
		return "", problem.New(problem.BadValue, "%s is no log of this tenant, whose log is %s", origin, current.Origin).WithField("sample")
	}
	if cluster == own {
		cluster = ""
	}
	return s.SelectEpoch(log, cluster, &epoch)
}

// pinImportedLogs pins the keys of a tenant's imported logs, up to the size at which each was closed: those of the cluster
// that wrote it, for the bundles that were made there, and this cluster's. Those bundles are anchored in the other
// cluster's system log, which has the same keys under another name.
func (s *Service) pinImportedLogs(ctx context.Context, tenant string, p *policyLines) error {
	all, err := s.importedLogs(tenant)
	if err != nil {
		return err
	}
	for _, one := range all[max(0, len(all)-maxPinnedImports):] {
		name := eventlog.ImportedLogName(one.Origin)
		h, err := s.State.Log(name).Head()
		if err != nil {
			return err
		}
		ended, err := s.retiredKeys(ctx, name, h)
		if err != nil {
			return damagedError(err, h.Origin)
		}
		maps.DeleteFunc(ended, func(key string, size int64) bool { // the events are foreign input
			return !eventlog.IsKeyOfLog(key, h.Origin) || size < 0 || size > h.Size
		})
		for _, key := range one.Keys {
			if _, retired := ended[key]; !retired {
				ended[key] = h.Size
			}
			system, err := systemLogKey(key)
			if err != nil {
				return damagedError(err, h.Origin)
			}
			p.keys += "log " + system + "\n"
		}
		own, err := s.Keys.Verifiers(h.Origin)
		if err != nil {
			return err
		}
		for _, key := range own {
			ended[key] = h.Size
		}
		if err := p.addBoundedKeys(ended); err != nil {
			return damagedError(err, h.Origin)
		}
	}
	return nil
}

// systemLogKey returns the verifier key with which the cluster that has this key for a tenant's log signs its system log
// in the same epoch.
func systemLogKey(vkey string) (string, error) {
	parts := strings.SplitN(vkey, "+", 3) // name, hash, algorithm ‖ key
	cluster, _, epoch, err := audit.ParseOrigin(parts[0])
	if err != nil {
		return "", err
	}
	public, err := base64.StdEncoding.DecodeString(parts[len(parts)-1])
	if err != nil || len(public) == 0 {
		return "", fmt.Errorf("invalid public key %.80q", vkey)
	}
	system, err := audit.Origin(cluster, audit.System, epoch)
	if err != nil {
		return "", err
	}
	return note.NewEd25519VerifierKey(system, public[1:])
}
