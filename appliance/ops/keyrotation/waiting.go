package keyrotation

import (
	"fmt"
	"strings"
	"time"

	"gatehouse/store/command"
	"gatehouse/store/state"
)

// maxWaiting limits the tenants that a progress report names.
const maxWaiting = 5

// describeWaiting says which tenants' keys are due but cannot be replaced yet, and why. It returns "" if none is.
func (r *Rotator) describeWaiting() (string, error) {
	before, _, err := r.rotationCutoff()
	if err != nil {
		return "", err
	}
	rows, err := state.Read(r.State, (*state.View).Tenants)
	if err != nil {
		return "", err
	}
	var reasons []string
	for _, row := range rows {
		reason, err := r.whyWaiting(row, before)
		if err != nil {
			return "", err
		}
		if reason != "" {
			reasons = append(reasons, reason)
		}
	}
	if n := len(reasons) - maxWaiting; n > 0 {
		reasons = append(reasons[:maxWaiting], fmt.Sprintf("and %d more", n))
	}
	return strings.Join(reasons, "; "), nil
}

// whyWaiting explains one tenant's wait. A tenant gets its next key only after its previous one is destroyed.
func (r *Rotator) whyWaiting(row *command.Tenant, before time.Time) (string, error) {
	since := time.Unix(0, max(row.KeyNs, row.CreatedNs))
	due := since.Before(before)
	if !due && row.HsmKey == nil {
		return "", nil
	}
	t, err := r.Keys.Tenant(row.Id, row.Key)
	if err != nil {
		return "", err
	}
	rotating, _, err := t.KeyProgress()
	switch drained := since.Add(r.Drain); {
	case err != nil:
		return "", err
	case t.Locked() && (rotating || row.HsmKey.GetSubjectsNs() == 0):
		return fmt.Sprintf("tenant %s is locked, so its data cannot be re-encrypted and its earlier key stays until its key in the HSM is back", row.Id), nil
	case due && rotating && r.Now().Before(drained):
		return fmt.Sprintf("the key of tenant %s is replaced after %s, because stored responses need its previous key until then",
			row.Id, drained.UTC().Format(time.RFC3339)), nil
	}
	return "", nil
}
