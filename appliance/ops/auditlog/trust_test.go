package auditlog_test

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"gatehouse/appliance/base/access"
	"gatehouse/store/audit"
	"gatehouse/store/audit/trust"
	"gatehouse/store/command"
	"gatehouse/store/testwait"
)

// The last checkpoint before a recovery closed a log verifies against the later policy, also after key
// rotation, and no larger one does. A newer key signs bundles of the closed log, and is pinned for it too.
func TestPolicyOfAClosedLog(t *testing.T) {
	w := found(t, t.TempDir())
	l := w.service(t)
	ctx := context.Background()
	last, err := l.Checkpoint(ctx, bank)
	must(t, err)
	cp, err := audit.ParseCheckpoint(last)
	must(t, err)
	w.now = time.Now().UnixNano() // the world's clock is behind, that of its keys is not
	w.do(t, "", command.Type_START_EPOCH, &command.StartEpoch{Epoch: 2, Reason: "quorum_lost"}, event(audit.ClusterRecover, "cluster", "clu_a"))
	verifies := func(what string, keys int) {
		t.Helper()
		text, err := l.TrustPolicy(ctx, bank)
		must(t, err)
		p, err := trust.ParsePolicy([]byte(text))
		must(t, err)
		_, err = p.Verify(last, cp.Origin)
		assert.NoError(t, err, "%s: %s", what, text)
		if n := strings.Count(text, "log "+cp.Origin+"+"); n != keys/4 {
			t.Errorf("%s: %d keys of the closed log", what, n)
		}
		if n := strings.Count(text, "log "); n != keys {
			t.Errorf("%s: %d keys, want %d\n%s", what, n, keys, text)
		}
		if !strings.Contains(text, "valid "+cp.Origin+"+") {
			t.Errorf("%s: the key of the closed log has no end\n%s", what, text)
		}
	}
	verifies("after the epoch", 4)
	second := time.Now().Unix() // the resolution of a key's creation time
	testwait.For(t, "the next second", func() bool { return time.Now().Unix() > second })
	c := access.Caller{Tenant: bank}
	must(t, l.RotateSigningKey(ctx, c, nil))
	must(t, l.RetireSigningKey(ctx, c, true, nil))
	verifies("after a rotation", 8)
}
