package host

import (
	"context"
	"fmt"
	"os"
	"path/filepath"

	"gatehouse/appliance/api"
	"gatehouse/installer/upgrade"
)

// progress implements upgrade.Server.Progress. It uses only what earlier releases show too, because a rollback waits for one of them.
func (n *upgradeCluster) progress(ctx context.Context) map[string]int64 {
	figures := map[string]int64{}
	addSavedBytes(figures, n.data)
	if s, err := n.Status(ctx); err == nil {
		addCatchingUp(figures, &s.Self)
	}
	if local, err := n.findLocal(ctx); err == nil {
		if r, err := local.Ready(ctx); err == nil {
			addLoaded(figures, r.Checks)
		}
	}
	return figures
}

// addSavedBytes adds the size of each gallery file, because a node that is stopping answers no requests.
func addSavedBytes(figures map[string]int64, data string) {
	files, _ := os.ReadDir(filepath.Join(data, "gallery")) // without the folder, nothing is being saved
	for _, f := range files {
		if info, err := f.Info(); err == nil {
			figures["bytes of "+f.Name()] = info.Size()
		}
	}
}

// addCatchingUp adds what a node lacks, negated. Zero is left out, because a node also reports that before it knows better.
func addCatchingUp(figures map[string]int64, m *upgrade.Member) {
	for name, lacking := range map[string]int{"entries": m.Behind, "pictures": m.Missing} {
		if m.Up && lacking > 0 {
			figures[name+" of "+m.Release] = -int64(lacking)
		}
	}
}

// addLoaded adds the counts of the readiness checks that say "N of M".
func addLoaded(figures map[string]int64, checks []api.ReadinessCheck) {
	for _, c := range checks {
		var done, total int64
		if c.Detail == nil {
			continue
		}
		if _, err := fmt.Sscanf(*c.Detail, "%d of %d", &done, &total); err == nil {
			figures["loaded for "+c.Name] = done
		}
	}
}
